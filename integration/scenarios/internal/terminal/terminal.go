// Package terminal types the owner's commands into a shell, on a laptop or on a board.
package terminal

import (
	"context"
	"fmt"
	"strings"

	"muster/integration/boards"
	"muster/integration/fleet"
)

// Env begins every script, and gives it a cache and temporary files of its own.
const Env = "mkdir -p /tmp/own; cd /tmp; export XDG_CACHE_HOME=/tmp/cache TMPDIR=/tmp/own; "

// Laptop is a machine of the lab that runs no agent.
type Laptop struct {
	*boards.Board
	Fleet *fleet.Fleet
}

// Says waits until a shell command exits with code and prints all that is wanted.
func (l Laptop) Says(script string, code int, want ...string) {
	l.Fleet.T.Helper()
	l.Fleet.Eventually(script, func(ctx context.Context) error {
		out, errs, got := l.Exec(ctx, "sh", "-c", Env+script)
		for _, text := range want {
			if got != code || !strings.Contains(out+errs, text) {
				return fmt.Errorf("exit %d, want %d and %q:\n%s%s", got, code, text, out, errs)
			}
		}
		l.Fleet.T.Logf("$ %s\n%.400s%s", script, out, errs)
		return nil
	})
}

// At gives commands on a machine of the lab, which may also be a board of the fleet.
func At(f *fleet.Fleet, b *boards.Board) Laptop { return Laptop{b, f} }

// NewLaptop puts the fleet's profile on a machine, as /tmp/lab.yaml.
func NewLaptop(f *fleet.Fleet, b *boards.Board, p fleet.Profile) Laptop {
	b.WriteFile("/tmp/lab.yaml", p.YAML(), 0o600)
	return At(f, b)
}
