package membership

import (
	"context"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

func TestYield(t *testing.T) {
	during := agenttest.Damaged()
	during.Board.Holding, during.Board.Why = false,
		"the data directory is damaged: a record of the log is torn; its data is being archived"
	// It works again by itself: the data was not given up.
	well := agenttest.Healthy()
	const nothing = "there is no data on this board to give up"
	for name, c := range map[string]struct {
		before control.Status
		fake   *agenttest.Agent
		code   int
		out    []string
		err    string
	}{
		"held": {before: agenttest.Damaged(),
			fake: &agenttest.Agent{After: []control.Status{agenttest.Damaged(), during, agenttest.Emptied()}},
			out: []string{
				"This board, machine-1, reports: the data directory is damaged: a record of the log " +
					"is torn.\nIf you continue, this command will move any etcd data that is still on this board to its archive, without deleting it",
				"This board is a standby of cluster lab",
				"Moved the data to the archive. The board stays in the fleet"}},
		"nothing to give up": {before: agenttest.Healthy(), fake: &agenttest.Agent{Refuse: nothing}, code: exit.Refused,
			err: "agent: yield: refused: " + nothing + "\n  hint: nothing was changed"},
		"not known": {before: agenttest.Damaged(), fake: &agenttest.Agent{Fails: true}, code: exit.Failed,
			err: "hint: the agent may or may not have received the request"},
		"timed out": {before: agenttest.Damaged(), fake: &agenttest.Agent{After: []control.Status{agenttest.Damaged()}},
			code: exit.Timeout,
			err: "agent: yield: timed out after 300ms, and the data has not been moved to the archive: no quorum: writes have stopped until " +
				"machine-2 or machine-3 is back. In addition, the data directory is damaged: a " +
				"record of the log " +
				"is torn (waiting for machine-2, machine-3)\n  hint: switch them on; the agent drops"},
		"works again": {before: agenttest.Damaged(), fake: &agenttest.Agent{After: []control.Status{well}},
			code: exit.Timeout,
			err: "timed out after 300ms, and the data has not been moved to the archive: etcd runs with the data of this board\n" +
				"  hint: the agent drops a request that it cannot start"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did := newTestApp(t), new(clitest.Steps)
			f := c.fake
			f.Statuses, f.OnRequest = []control.Status{c.before}, did.Note
			agenttest.Serve(t, a.RunDir, f)
			args := []string{"yield", "--yes"}
			if c.code == exit.Timeout {
				args = append(args, "--timeout", "300ms")
			}
			code, out, errs := a.Do(t, args...)
			if code != c.code || !strings.Contains(errs, c.err) || code == exit.Done && errs != "" {
				t.Errorf("exit %d, want %d: %s", code, c.code, errs)
			}
			for _, want := range c.out {
				if !strings.Contains(out, want) {
					t.Errorf("stdout lacks %q:\n%s", want, out)
				}
			}
			if !slices.Equal(did.List(), []string{"yield"}) {
				t.Errorf("did %q", did.List())
			}
		})
	}
}

func TestYieldInterrupted(t *testing.T) {
	a := newTestApp(t)
	during := agenttest.Damaged()
	during.Board.Why = "the data directory is damaged; whether etcd runs is not known yet"
	agenttest.Serve(t, a.RunDir,
		&agenttest.Agent{Statuses: []control.Status{agenttest.Damaged()}, After: []control.Status{during}})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan int)
	go func() { done <- a.Run(ctx, []string{"yield", "--yes"}) }()
	clitest.Eventually(t, "progress",
		func() bool { return strings.Contains(a.Out.String(), output.BoardProgress(during)) })
	cancel()
	if code := <-done; code != exit.Failed || !strings.Contains(a.Err.String(),
		"agent: yield: interrupted\n  hint: the agent has accepted the request") {
		t.Errorf("exit %d: %s", code, a.Err)
	}
}
