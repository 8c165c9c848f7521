package integration

import (
	"context"
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
)

// TestLeaderCongested: one large value would occupy the leader's link for 20 s, and all writes would wait behind it.
func TestLeaderCongested(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(threeVoters)
	before, w := f.Members(c.Leader), f.Write(c.Followers...)
	client, err := workload.Client(t.Context(), f.Dial, f.TLSOf(c.Leader), fleet.PutLimit, fleet.ClientURLs(c.Followers))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	c.Leader.LimitLink(1_000_000)
	f.Within(2*fleet.Patience).Eventually("a large value is written", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		_, err := client.Put(ctx, "large", strings.Repeat("x", 2*largeValue))
		return err
	})
	f.MustRemember(c.Leader, "state/leader/congested")
	c.Leader.LimitLink(0)
	f.Await("all are well", f.Boards(), outside.Settled(3, 0))
	f.AwaitMembers("the same members", c.Followers[0], fleet.SameIDs(before))
	w.Stop()
	f.SameData(c.Followers[0])
}
