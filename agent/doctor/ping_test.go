package doctor_test

import (
	"fmt"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// healthy returns the status on pi-1, which leads three voters and a standby.
func healthy() control.Status {
	s := control.Status{
		Board:   control.Board{ID: "b1", Name: "pi-1", Role: "voter", State: string(bootstrap.Restart)},
		Fleet:   &control.Fleet{Voters: 3, Secret: control.Secret{Phase: control.SecretSettled}},
		Cluster: control.Cluster{Founded: true, Quorum: new(true)},
		Margin:  control.Margin{MayFail: new(1)},
		Rollout: &control.Rollout{State: rollout.Idle, Informed: true},
	}
	for n := 1; n <= 4; n++ {
		id, name := fmt.Sprint("b", n), fmt.Sprint("pi-", n)
		s.Boards = append(s.Boards, control.BoardSeen{ID: id, Name: name, Alive: true, Standing: string(bootstrap.Well)})
		if n <= 3 {
			s.Members = append(s.Members, control.Member{ID: "m" + id, Name: name, Board: &id, Started: true,
				Healthy: new(true), Leader: new(n == 1)})
		}
	}
	return s
}

type change func(*control.Status)

func offline(n int) change {
	return func(s *control.Status) {
		s.Boards[n-1].Alive = false
		s.Boards[n-1].Standing = string(bootstrap.Gone)
		if n <= len(s.Members) {
			s.Members[n-1].Healthy = new(false)
			s.Margin = control.Margin{MayFail: new(0), Down: []string{s.Boards[n-1].Name}}
		}
	}
}

func warns(p problem.Problem) change {
	return func(s *control.Status) {
		s.Board.Warnings = append(s.Board.Warnings, p.Text())
		s.Board.WarningDetails = append(s.Board.WarningDetails, bootstrap.Warn(p)...)
	}
}

// rolling lets a rollout change these boards. The first has the lock.
func rolling(state rollout.State, names ...string) change {
	return func(s *control.Status) {
		s.Rollout = &control.Rollout{State: state, Holder: &names[0], Informed: true}
		for _, name := range names {
			s.Rollout.Boards = append(s.Rollout.Boards, rollout.BoardProgress{Name: name, Step: string(rollout.StepChanging)})
		}
	}
}

func TestWhyNoPing(t *testing.T) {
	left := func(s *control.Status) { s.Boards[3].Left, s.Boards[3].Standing = true, "left" }
	busy := func(s *control.Status) { s.Boards[3].Standing = string(bootstrap.Busy) }
	noQuorum := func(s *control.Status) {
		s.Members, s.Cluster.Quorum, s.Outage = nil, new(false), &control.Outage{Text: "No quorum"}
	}
	twoVoters := func(s *control.Status) { s.Members, s.Boards = s.Members[:2], s.Boards[:2] }
	for _, c := range []struct {
		name    string
		changes []change
		want    string
	}{
		{"all is well", nil, ""},
		{"a busy board", []change{busy}, ""},
		{"a weak finding", []change{warns(problem.UnderVoltage.Found("low"))}, ""},
		{"an application fails on one board", []change{warns(problem.ApplicationFailing.Found("fails"))}, ""},
		{"the pings themselves fail", []change{warns(problem.PingFails.Found("no"))}, ""},
		{"a board has left", []change{offline(4), left}, ""},
		{"a rollout restarts a voter", []change{offline(2), rolling(rollout.Running, "pi-2")}, ""},
		{"a standby reboots in a batch", []change{offline(4), rolling(rollout.Running, "pi-3", "pi-4")}, ""},

		{"a dead voter", []change{offline(2)}, "pi-2 is offline"},
		{"a dead standby, or a voter that was replaced", []change{offline(4)}, "pi-4 is offline"},
		{"both", []change{offline(2), offline(4)}, "pi-2, pi-4 are offline"},
		{"a dead board beside a rollout", []change{offline(4), rolling(rollout.Running, "pi-2")}, "pi-4 is offline"},
		{"a board does not return from its reboot", []change{offline(2), rolling(rollout.Halted, "pi-2")}, "pi-2 is"},
		{"an application fails everywhere", []change{warns(problem.ApplicationDown.Found("down"))}, "application/down"},
		{"a member keeps refusing keys", []change{warns(problem.LimitKeys.Found("full"))}, "limit/keys"},
		{"a standby keeps crashing", []change{func(s *control.Status) {
			s.Boards[3].Warning = &control.SharedWarning{ID: problem.AgentCrashes.ID, Grade: problem.AgentCrashes.Grade}
		}}, "agent/crashes"},
		{"a lost quorum", []change{noQuorum}, "does not accept writes"},
		{"unknown health", []change{func(s *control.Status) { s.Margin.MayFail = nil }}, "not known"},
		{"a dead voter was forgotten, and there is no standby", []change{twoVoters}, "2 working voters"},
		{"no cluster", []change{func(s *control.Status) { s.Cluster.Founded = false }}, "not been created"},
	} {
		s := healthy()
		for _, change := range c.changes {
			change(&s)
		}
		if got := doctor.WhyNoPing(s); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
