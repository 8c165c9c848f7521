package etcd

import (
	"errors"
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
	asked := make(chan struct{})
	go func() {
		defer close(asked)
		for t.Context().Err() == nil {
			if _, err := c.Status(t.Context(), cs[leader].ClientURL); err != nil {
				return
			}
		}
	}()
	own := dial(t, cs[leader])
	eventually(t, "the leader takes its removal", func() bool {
		// It may stop before it answers.
		return !errors.Is(own.Remove(t.Context(), ready[leader].MemberID), ErrUnhealthy)
	})
	if e := ended(t, children[leader]); e.Kind != ExitStopped || e.Fault() != bootstrap.FaultRemoved {
		t.Errorf("ended as %v", e)
	}
	<-asked
}
