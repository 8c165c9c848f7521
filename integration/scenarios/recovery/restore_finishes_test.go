package recovery

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// TestRestore_UnderNoSpace has a changed key that sorts before the keys that fill the database.
func TestRestore_UnderNoSpace(t *testing.T) {
	testtier.Long(t)
	r, client := singleBoard(t, fill.SmallQuota(1, 1))
	b := r.Leader
	r.Etcdctl(b, "put", "app", "old")
	name, _, _ := strings.Cut(r.Must(b, "agent", "snapshot", "save"), ":")
	r.Etcdctl(b, "put", "app", "new")
	fill.Hoard(r.Fleet, client)

	ctx, cancel := context.WithTimeout(t.Context(), fleet.Patience)
	defer cancel()
	// This restore would free nothing, so its write could never be made.
	if out, why, code := b.Run(ctx, "restore", "--yes", "--prefix", "app", name); code != 5 ||
		!strings.Contains(why, "agent profile set etcd.quota=") {
		t.Fatalf("one key: exit %d: %s%s", code, out, why)
	}
	r.Expect(b, 0, []string{"Restore complete: 1 changed key reverted"}, "restore", "--yes", name)
	r.MustHold(b, "app", "old")
}

// TestRestore_WhileVotersRestart restarts one voter after the other while a standby writes the keys.
func TestRestore_WhileVotersRestart(t *testing.T) {
	testtier.Long(t)
	h := newHalfway(t, 4, 3, 6000, 500)
	name, _, _ := strings.Cut(h.Must(h.Caller, "agent", "snapshot", "save"), ":")
	h.Expect(h.Leader, 0, nil, "delete", "--yes", "k")
	h.Client = h.LocalClient(h.Caller)
	h.Caller.LimitLink(16_000_000)
	ended := make(chan string, 1)
	go func() {
		out, why, code := h.Caller.Run(t.Context(), "restore", "--yes", name)
		ended <- fmt.Sprintf("%s%sexit %d", out, why, code)
	}()
	h.Eventually("the restore writes", func(context.Context) error {
		if h.Count() == 0 {
			return errors.New("no key is back")
		}
		return nil
	})
	h.Caller.LimitLink(0) // a queued packet that is larger than the next bucket would block the link
	h.Caller.LimitLink(1_000_000)
	for _, b := range h.Voters {
		h.StopAgent(b)
		h.Start(b)
		h.Await("the voter is back", h.Boards(), outside.Settled(3, 1))
	}
	h.Caller.LimitLink(0)
	if out := <-ended; !strings.Contains(out, "Restore complete: 6000 deleted keys restored.\n") || h.Count() != h.Keys {
		t.Errorf("%d keys are back: %s", h.Count(), out[max(len(out)-600, 0):])
	}
}

// TestRestore_SaysThatItWaitsForRoom has a client fill the database halfway through a restore, and follows the hint.
func TestRestore_SaysThatItWaitsForRoom(t *testing.T) {
	testtier.Long(t)
	h := newHalfway(t, 2, 1, 3000, 500, func(p *fleet.Profile) { p.Quota = "16MiB" })
	name, _, _ := strings.Cut(h.Must(h.Caller, "agent", "snapshot", "save"), ":")
	h.Must(h.Leader, "agent", "delete", "--yes", "k")
	id := h.Interrupt(h.Losses()["SIGKILL"], "restore", "--yes", name)
	fill.Hoard(h.Fleet, h.Client)

	before := len(h.Caller.Log())
	p := h.Caller.Start("restore", "--yes", "--resume", id)
	h.Eventually("the restore says why it waits", func(context.Context) error {
		_, why, _ := strings.Cut(h.Caller.Log()[before:], "the restore is waiting")
		if !strings.Contains(why, "no room") || !strings.Contains(why, "agent delete PREFIX") {
			return fmt.Errorf("it says %q", why)
		}
		return nil
	})
	h.Must(h.Leader, "agent", "delete", "--yes", fill.Prefix)
	if <-p.Done(); h.Count() != h.Keys {
		t.Errorf("%d keys are back", h.Count())
	}
	h.AwaitNoWarning()
}
