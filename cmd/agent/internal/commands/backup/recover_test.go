package backup

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
)

// TestRecover says before anything happens which board makes the new cluster, from what, and what is lost.
func TestRecover(t *testing.T) {
	works := agenttest.Healthy()
	works.Cluster.ID = new("feed")
	here := control.RecoverySource{Name: "machine-1", Here: true, Why: "it has had no leader for 1m0s", Entry: "2/1012"}
	there := control.RecoverySource{Name: "machine-2", Why: "it has had no leader for 1m0s", Entry: "2/1012",
		Others: []string{"machine-1 (2/1011)"}}
	for _, tt := range []struct {
		name string
		args []string
		fake *agenttest.Agent
		code int
		want []string
	}{
		{"the only one with data", nil, &agenttest.Agent{RecoverySource: here, After: []control.Status{works}}, exit.Done,
			[]string{
				"machine-1 will create a new cluster from its own data.\nmachine-1 reports: it has had no leader for 1m0s.\n" +
					"Writes that reached only other boards will be lost.", "The new cluster is running"}},
		{"another board has newer data", []string{"--gone", "pi-4"}, &agenttest.Agent{RecoverySource: there,
			After: []control.Status{works}}, exit.Done,
			[]string{"machine-2 will create a new cluster from its own data, " +
				"whose raft log ends at term/index 2/1012. For comparison, machine-1 (2/1011) has data too.",
				"Keep pi-4 switched off, because a majority of the old voters"}},
		{"from a snapshot", []string{"--from", "0007-12"}, &agenttest.Agent{RecoverySource: control.RecoverySource{Name: "machine-1",
			Here: true}, After: []control.Status{works}}, exit.Done, []string{"from snapshot 0007-12",
			"after that snapshot will be lost"}},
		{"only asked", []string{"--check"}, &agenttest.Agent{RecoverySource: there}, exit.Done,
			[]string{"the same command without " +
				"--check.", "machine-2 will create"}},
		{"refused", nil, &agenttest.Agent{Refuse: "the cluster has a quorum"}, exit.Refused,
			[]string{"refused: the cluster has a quorum"}},
		{"it takes long", []string{"--timeout", "300ms"},
			&agenttest.Agent{RecoverySource: there, After: []control.Status{agenttest.Damaged()}},
			exit.Timeout, []string{"the recovery continues on machine-2", "--cancel"}},
	} {
		a := newTestApp(t)
		tt.fake.Statuses = []control.Status{agenttest.Damaged()}
		agenttest.Serve(t, a.RunDir, tt.fake)
		code, out, errs := a.Do(t, append([]string{"recover", "--yes"}, tt.args...)...)
		if code != tt.code {
			t.Errorf("%s: exit %d, want %d: %s", tt.name, code, tt.code, errs)
		}
		for _, want := range tt.want {
			if !strings.Contains(out+errs, want) {
				t.Errorf("%s: lacks %q:\n%s%s", tt.name, want, out, errs)
			}
		}
	}
}

// Disarming also clears a CORRUPT alarm, so only the status may advise it, for a cluster that is blocked and empty.
func TestCancelLeavesAlarmsToTheStatus(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Damaged()}})
	code, out, errs := a.Do(t, "recover", "--cancel")
	if code != exit.Done || strings.Contains(out, "disarm") || !strings.Contains(out, "agent status") {
		t.Errorf("exit %d: %s%s", code, out, errs)
	}
}

// TestRecoveryProgress: a recovery from a snapshot is done only when a later generation works, and ends early only when
// the board has given it up.
func TestRecoveryProgress(t *testing.T) {
	status := func(state, cluster string, generation uint64, quorum bool) (s control.Status) {
		s.Board.State = state
		if cluster != "" {
			s.Cluster.ID, s.Cluster.Generation, s.Cluster.Quorum = &cluster, &generation, &quorum
		}
		return s
	}
	blank, empty := status("found/waiting", "", 0, false), status("restart", "e", 1, true)
	busy, restored := status("recover", "e", 1, true), status("restart", "f", 2, true)
	for name, c := range map[string]struct {
		seen      []control.Status // the first is from before the request, and the last ends the wait
		calledOff bool
	}{
		"over an empty cluster":      {[]control.Status{empty, empty, busy, restored}, false},
		"others found one meanwhile": {[]control.Status{blank, busy, restored}, false},
		"the old ID is shown for a time": {[]control.Status{empty, busy, status("restart", "e", 2, true), restored},
			false},
		"a client wrote first": {[]control.Status{empty, busy, empty}, true},
	} {
		p := recoveryProgress{before: c.seen[0], here: true}
		for i, s := range c.seen[1:] {
			if last := i == len(c.seen)-2; p.over(s) != last {
				t.Errorf("%s: status %d ends the wait: %v", name, i+1, !last)
			}
		}
		if p.calledOff != c.calledOff {
			t.Errorf("%s: called off: %v", name, p.calledOff)
		}
	}
}

// TestRecoveryAbandoned follows a recovery from the data of pi-1, whose cluster is "old".
func TestRecoveryAbandoned(t *testing.T) {
	board := func(name, state, cluster string) control.BoardSeen {
		return control.BoardSeen{Name: name, Alive: true, State: &state, ClusterID: &cluster}
	}
	status := func(quorum bool, boards ...control.BoardSeen) control.Status {
		return control.Status{Cluster: control.Cluster{ID: new("old"), Quorum: &quorum}, Boards: boards}
	}
	lost := board("pi-1", "lost-quorum", "old")
	for name, c := range map[string]struct {
		after control.Status
		want  bool
	}{
		"cancelled":                  {status(false, lost), true},
		"the quorum has returned":    {status(true, board("pi-1", "restart", "old")), true},
		"the source is restarting":   {status(false, board("pi-1", "restart", "old")), false},
		"the source is not listed":   {status(false, board("pi-2", "lost-quorum", "old")), false},
		"another board recovers":     {status(false, lost, board("pi-2", "recover", "old")), false},
		"another board has finished": {status(false, lost, board("pi-2", "restart", "new")), false},
	} {
		p := recoveryProgress{before: status(false, lost), source: "pi-1"}
		if p.over(p.before) || p.over(status(false, board("pi-1", "recover", "old"))) {
			t.Errorf("%s: the wait ends too early", name)
		}
		if over := p.over(c.after); over != c.want || p.calledOff != c.want {
			t.Errorf("%s: over %t, cancelled %t", name, over, p.calledOff)
		}
	}
}

// TestRecoveryOvertaken: two boards were asked to recover from different snapshots at the same time.
func TestRecoveryOvertaken(t *testing.T) {
	before := control.Status{Board: control.Board{Name: "pi-1", Address: new("10.0.0.1")}}
	for founder, want := range map[string]bool{
		"pi-1=https://10.0.0.1:2380": false, "pi-1=https://10.0.0.9:2380": false, "host=https://10.0.0.1:2380": false,
		"pi-11=https://10.0.0.11:2380": true,
	} {
		for _, fromSnapshot := range []bool{true, false} {
			p, after := recoveryProgress{before: before, here: fromSnapshot}, before
			after.Cluster = control.Cluster{ID: new("f"), Generation: new(uint64(2)), Quorum: new(true),
				InitialCluster: &founder}
			if !p.over(after) || p.overtaken != (want && fromSnapshot) {
				t.Errorf("%s, from a snapshot %t: %+v", founder, fromSnapshot, p.overtaken)
			}
		}
	}
}
