package membership

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/wording"
)

func TestNoQuestionBeforeARefusal(t *testing.T) {
	for _, command := range []string{"yield", "claim"} {
		for want, s := range map[string]control.Status{"is a working member": agenttest.Healthy(),
			"has no etcd data": agenttest.Emptied()} {
			viewer, terminal := clitest.OpenTerminal(t)
			seen := clitest.WatchTerminal(t, viewer, terminal)
			a, did := newTestApp(t), new(clitest.Steps)
			a.Stdin, a.Stderr = terminal, terminal
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{s}, OnRequest: did.Note})
			if _, err := viewer.WriteString("n\n"); err != nil { // so that a question would not block the test
				t.Fatal(err)
			}
			if code := a.Run(t.Context(), []string{command}); code != exit.Refused || len(did.List()) > 0 {
				t.Fatalf("%s: exit %d, sent %q: %s", command, code, did.List(), seen)
			}
			clitest.Eventually(t, want, func() bool { return strings.Contains(seen.String(), want) })
		}
	}
}

func TestDataQuestionWarnsOfAnotherProblem(t *testing.T) {
	for state, want := range map[string]bool{"damaged": false, "disk/read-only": true, "idle/no-address": true} {
		s := agenttest.Damaged()
		s.Board.State = state
		if text := dataQuestion(s, wording.Reader{}, "The effect."); strings.Contains(text, "will not fix") != want ||
			!strings.Contains(text, "The effect.") {
			t.Errorf("%s: %s", state, text)
		}
	}
}
