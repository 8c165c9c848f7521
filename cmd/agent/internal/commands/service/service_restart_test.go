package service

import (
	"reflect"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

// restarted is a board whose agent was started later.
func restarted(s control.Status) control.Status {
	s.Board.AgentRun, s.Board.Version = "00000002", "1.3.0"
	return s
}

// clockSet is the same agent after the clock of its board was set.
func clockSet(s control.Status) control.Status {
	s.Board.AgentSince, s.Board.Since = s.Board.AgentSince.AddDate(50, 0, 0), s.Board.Since.AddDate(50, 0, 0)
	return s
}

func TestServiceRestartIsRolling(t *testing.T) {
	waits := agenttest.Healthy()
	waits.Board.WaitsFor, waits.Board.Warnings = []string{"machine-2"},
		[]string{"it runs the old version since 02:00"}
	for name, c := range map[string]struct {
		args  string
		fake  *agenttest.Agent
		steps []string
		code  int
		out   string
		err   string
	}{
		"waits for the next agent": {"", &agenttest.Agent{After: []control.Status{agenttest.Healthy(), clockSet(waits),
			restarted(agenttest.Healthy())}}, []string{"restart"}, exit.Done,
			"The agent will restart as soon as that is safe for the cluster\n   0.0s  The agent has restarted, version 1.3.0\n", ""},
		"leaves the request": {"--no-wait", &agenttest.Agent{After: []control.Status{waits}}, []string{"restart"},
			exit.Done, "The agent will restart as soon as that is safe for the cluster\n", ""},
		"does not get the lock": {"--timeout 300ms", &agenttest.Agent{After: []control.Status{waits}},
			[]string{"restart"},
			exit.Timeout, "", "agent: service restart: the agent has not restarted after 300ms: etcd runs with the " +
				"data of this board (waiting for machine-2)\n  hint: it runs the old version since 02:00; " +
				"the agent will still restart as soon as that is safe for the cluster. "},
		"refused": {"", &agenttest.Agent{Refuse: "this board is leaving"}, []string{"restart"}, exit.Refused,
			"", "this board is leaving"},
		"not known": {"--no-wait", &agenttest.Agent{Fails: true}, []string{"restart"}, exit.Failed, "",
			"the agent may or may not have received the request"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did := newTestApp(t), new(clitest.Steps)
			c.fake.OnRequest, c.fake.Statuses = did.Note, []control.Status{agenttest.Healthy()}
			agenttest.Serve(t, a.RunDir, c.fake)
			code, out, errs := a.Do(t, append([]string{"service", "restart"}, strings.Fields(c.args)...)...)
			if code != c.code || !strings.Contains(out, c.out) || !strings.Contains(errs, c.err) ||
				(c.err == "") != (errs == "") {
				t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
			}
			if got := did.List(); !reflect.DeepEqual(got, c.steps) {
				t.Errorf("requested %q, want %q", got, c.steps)
			}
		})
	}
}

// What the package's scripts rest on: without an agent there is nobody to ask.
func TestServiceRestartWithoutAnAgent(t *testing.T) {
	for _, args := range []string{"--no-wait", ""} {
		code, out, errs := newTestApp(t).Do(t, append([]string{"service", "restart"}, strings.Fields(args)...)...)
		if code != exit.NoAgent || out != "" || !strings.Contains(errs, "the agent is not responding on this board") {
			t.Errorf("%q: exit %d, stdout %q, stderr %q", args, code, out, errs)
		}
	}
}
