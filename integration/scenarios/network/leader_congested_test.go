package network

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// TestLeaderCongested: one large value would occupy the leader's link for 20 s, and all writes would wait behind it.
func TestLeaderCongested(t *testing.T) {
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.ThreeVoters)
	before, w := f.Members(c.Leader), f.Write(c.Followers...)
	c.Leader.LimitLink(1_000_000)
	// From the leader's own board: a value that came in over the link would delay the followers' answers, and raft
	// might depose the leader by itself.
	ctx, cancel := context.WithTimeout(t.Context(), fleet.CallLimit)
	defer cancel()
	if _, err := f.LocalClient(c.Leader).Put(ctx, "large", strings.Repeat("x", 2*fill.LargeValue)); err == nil {
		t.Fatal("the link is not slow enough: the large value was written")
	}
	f.Eventually("writes go on while the link is slow", w.Reaches(w.Acknowledged()+fleet.Flow))
	f.MustRemember(c.Leader, "state/leader/congested")
	c.Leader.LimitLink(0)
	f.Await("all are well", f.Boards(), outside.Settled(3, 0))
	f.AwaitMembers("the same members", c.Followers[0], fleet.SameIDs(before))
	w.Stop()
	f.SameData(c.Followers[0])
}

// TestLeaderCongested_UnheardFollower: a saturated link can break a follower's connections before the leader's queue
// grows. That follower still votes for the other one.
func TestLeaderCongested_UnheardFollower(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.ThreeVoters)
	w := f.Write(c.Followers[1])
	f.Drop(c.Followers[0].Index, c.Leader.Index, 2380)
	f.Eventually("the follower is missed", func(context.Context) error { return logged(c.Leader, "peer became inactive") })
	c.Leader.LimitLink(500_000)
	ctx, cancel := context.WithTimeout(t.Context(), fleet.CallLimit)
	defer cancel()
	if _, err := f.LocalClient(c.Leader).Put(ctx, "large", strings.Repeat("x", 2*fill.LargeValue)); err == nil {
		t.Fatal("the link is not slow enough: the large value was written")
	}
	f.Eventually("writes go on while the link is slow", w.Reaches(w.Acknowledged()+fleet.Flow))
	f.MustRemember(c.Leader, "state/leader/congested")
	c.Leader.LimitLink(0)
	f.Heal()
	f.Await("all are well", f.Boards(), outside.Settled(3, 0))
	w.Stop()
}

func logged(b *boards.Board, words string) error {
	if !strings.Contains(b.Log(), words) {
		return errors.New("its log does not say so")
	}
	return nil
}

// TestLeaderCongested_ByABacklog writes values of which each alone would pass the link within etcd's request timeout.
func TestLeaderCongested_ByABacklog(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.ThreeVoters)
	client := f.LocalClient(c.Leader)
	c.Leader.LimitLink(1_000_000)
	ctx, cancel := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	defer writers.Wait()
	defer cancel()
	for range 8 {
		writers.Go(func() {
			for ctx.Err() == nil {
				_, _ = client.Put(ctx, "large", strings.Repeat("x", 200_000)) // most of them time out
			}
		})
	}
	f.Eventually("the leader steps down", func(context.Context) error { return logged(c.Leader, "state=leader/congested") })
}
