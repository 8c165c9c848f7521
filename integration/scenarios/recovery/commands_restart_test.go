package recovery

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestCommands_WhileVotersRestart repeats commands on a standby while one voter after the other restarts.
func TestCommands_WhileVotersRestart(t *testing.T) {
	testtier.Extended(t)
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

// A revocation needs the answer of every living board. A closed port stands in for the restart of an agent, because a
// real restart only rarely falls into the moment of the question.
func TestCommands_AskASilentBoardAgain(t *testing.T) {
	testtier.Extended(t)
	const silence = 4 * time.Second // a little longer than the wait for one answer
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.Must(c.Leader, "agent", "cert", "issue", "web", "--out", "/tmp/web")
	c.Followers[0].BlockPorts("tcp", 7946)
	var caller sync.WaitGroup
	caller.Go(func() {
		if out, why, code := c.Leader.Run(t.Context(), "cert", "revoke", "web"); code != 0 {
			t.Errorf("exit %d: %s%s", code, out, why)
		}
	})
	time.Sleep(silence)
	c.Followers[0].UnblockPorts()
	caller.Wait()
}
