package recovery

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestCommands_WhileVotersRestart repeats commands on a standby while one voter after the other restarts.
func TestCommands_WhileVotersRestart(t *testing.T) {
	testtier.Long(t)
	h := newHalfway(t, 4, 3, 3000, 500)
	h.Caller.LimitLink(8_000_000) // so that a snapshot is nearly always being copied
	var ended atomic.Bool
	var callers sync.WaitGroup
	defer callers.Wait()
	defer ended.Store(true)
	for _, commands := range [][]string{
		{"snapshot save"},
		{"cert issue web --role web/:rw --for root", "access off", "cert revoke web",
			"delete --yes --compact none"},
	} {
		callers.Go(func() {
			for n := 0; !ended.Load(); n++ {
				command := commands[n%len(commands)]
				if out, why, code := h.Caller.Run(t.Context(), strings.Fields(command)...); code != 0 {
					t.Errorf("%s: exit %d: %s%s", command, code, out, why)
					return
				}
			}
		})
	}
	for _, b := range h.Voters {
		h.StopAgent(b)
		h.Start(b)
		h.Await("the voter is back", h.Boards(), outside.Settled(3, 1))
	}
}
