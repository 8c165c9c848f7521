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

func TestNoClusterCanAppear(t *testing.T) {
	never, founding := string(bootstrap.FoundNever), string(bootstrap.FoundWaiting)
	host := func(state string, met ...control.BoardSeen) *control.Status {
		return &control.Status{Board: control.Board{State: state}, Boards: met}
	}
	for name, c := range map[string]struct {
		second *control.Status
		want   bool
	}{
		"all only join":                    {host(never, control.BoardSeen{Alive: true, State: &never}), true},
		"an agent does not answer":         {nil, false},
		"a host may create it":             {host(founding), false},
		"another board may":                {host(never, control.BoardSeen{Alive: true, State: &founding}), false},
		"another board's state is unknown": {host(never, control.BoardSeen{Alive: true}), false},
		"an offline board has the data":    {host(never, control.BoardSeen{ClusterID: new("77")}), false},
	} {
		if noClusterCanAppear([]*control.Status{host(never), c.second}) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}
