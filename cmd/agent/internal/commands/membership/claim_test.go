package membership

import (
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

func TestClaim(t *testing.T) {
	alone := agenttest.Copied()
	alone.Boards = alone.Boards[:1]
	alone.Boards[0].ID = alone.Board.ID
	const lives = "machine-2 at 10.0.0.2 is running with the board ID that this data belongs to"
	for name, c := range map[string]struct {
		before control.Status
		fake   *agenttest.Agent
		code   int
		out    []string
		err    string
	}{
		"held": {before: agenttest.Copied(),
			fake: &agenttest.Agent{After: []control.Status{agenttest.Copied(), agenttest.Healthy()}}, out: []string{
				`This board, machine-1, reports: the identity on this disk was made on ` +
					"other hardware.\nIf you continue, this command will mark the data on the disk as belonging to this board",
				"The data now belongs to this board"}},
		"nobody is seen": {before: alone, fake: &agenttest.Agent{After: []control.Status{agenttest.Healthy()}},
			out: []string{"cannot check whether one of them uses a copy of this data"}},
		"lives elsewhere": {before: agenttest.Copied(), fake: &agenttest.Agent{Refuse: lives}, code: exit.Refused,
			err: "agent: claim: refused: " + lives + "\n  hint: "},
		"not known": {before: agenttest.Copied(), fake: &agenttest.Agent{Fails: true}, code: exit.Failed,
			err: "hint: the agent may or may not have received the request"},
		"timed out": {before: agenttest.Copied(), fake: &agenttest.Agent{After: []control.Status{agenttest.Copied()}},
			code: exit.Timeout,
			err: "agent: claim: timed out after 300ms, and this board has not claimed the data on its disk: no quorum: writes have stopped until " +
				"machine-2 or machine-3 is back. In addition, the identity"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did := newTestApp(t), new(clitest.Steps)
			c.fake.Statuses, c.fake.OnRequest = []control.Status{c.before}, did.Note
			agenttest.Serve(t, a.RunDir, c.fake)
			args := []string{"claim", "--yes"}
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
			if !slices.Equal(did.List(), []string{"claim"}) {
				t.Errorf("did %q", did.List())
			}
		})
	}
}
