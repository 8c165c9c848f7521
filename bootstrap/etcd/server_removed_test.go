package etcd

import (
	"errors"
	"sync"
	"testing"

	"muster/bootstrap"
)

// TestRemoved: a member that the others remove ends by itself, and again at its next start.
func TestRemoved(t *testing.T) {
	cs := members(t, 3, TLSFiles{})
	children, ready := spawnAll(t, cs)
	c := dial(t, cs[0])
	eventually(t, "the cluster lets a member be removed", func() bool {
		// It counts as unhealthy until its connections are 5 s old.
		err := c.Remove(t.Context(), ready[2].MemberID)
		if err != nil && !errors.Is(err, ErrUnhealthy) {
			t.Fatal(err)
		}
		return err == nil
	})
	if e := ended(t, children[2]); e.Kind != ExitStopped || e.Fault() != bootstrap.FaultRemoved {
		t.Errorf("removed while running: ended as %v", e)
	}
	ch := spawn(t, restarted(cs[2]))
	if e := ended(t, ch); e.Kind != ExitStopped || e.Fault() != bootstrap.FaultRemoved {
		t.Errorf("removed and restarted: ended as %v", e)
	}
}

// TestRemovedMemberThatIsAskedDoesNotCrash removes the leader, because only a leader is sure to apply its own removal.
func TestRemovedMemberThatIsAskedDoesNotCrash(t *testing.T) {
	t.Parallel()
	cs := members(t, 3, TLSFiles{})
	children, ready := spawnAll(t, cs)
	leader := -1
	c := dial(t, cs...)
	eventually(t, "a member leads", func() bool {
		for i := range cs {
			if s, err := c.Status(t.Context(), cs[i].ClientURL); err == nil && s.Leader == s.MemberID {
				leader = i
			}
		}
		return leader >= 0
	})
	runs := func() bool {
		select {
		case <-children[leader].Done():
			return false
		default:
			return t.Context().Err() == nil
		}
	}
	var asking sync.WaitGroup
	t.Cleanup(asking.Wait)
	asking.Go(func() {
		for runs() {
			_, _ = c.Status(t.Context(), cs[leader].ClientURL) // the last ones get no answer
		}
	})
	own := dial(t, cs[leader])
	eventually(t, "the leader is removed, and ends", func() bool {
		_ = own.Remove(t.Context(), ready[leader].MemberID) // refused at first, and it may stop before it answers
		return !runs()
	})
	if e := children[leader].Exit(); e.Kind != ExitStopped || e.Fault() != bootstrap.FaultRemoved {
		t.Errorf("ended as %v", e)
	}
}
