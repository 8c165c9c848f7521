package sshinstall

import (
	"io"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

func TestTimeoutOfAHostThatMayOnlyJoin(t *testing.T) {
	remedy := problem.FleetUnseen.Remedy()
	board := control.Board{State: string(bootstrap.FoundNever), Advice: remedy.Advice()}
	in := installer{App: cli.New(nil, strings.NewReader(""), io.Discard, io.Discard)}
	hint := exit.Of(in.timedOut(&host{name: "pi1", facts: facts{status: &control.Status{Board: board}}})).Hint.String()

	// The owner of a fleet that is switched off must read the remedy and the warning before the flag.
	before, _, found := strings.Cut(hint, "--bootstrap")
	if !found || !strings.Contains(before, "power") || !strings.Contains(before, "has never had a cluster") ||
		!strings.Contains(hint, "second cluster") {
		t.Errorf("hint: %s", hint)
	}
}
