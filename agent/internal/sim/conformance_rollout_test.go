package sim

import (
	"context"
	"math"
	"slices"
	"testing"

	"muster/bootstrap/etcd"
)

// lockCall is a call about the rollout lock, of the fake and of the real etcd. Each returns the holder afterwards.
type lockCall struct {
	fake func(*fabric, *server, uint32) (uint32, error)
	real func(*etcd.Client, context.Context, uint32) (uint32, error)
}

var (
	takeRollout    = lockCall{(*fabric).takeRolloutLock, (*etcd.Client).TakeRolloutLock}
	releaseRollout = lockCall{(*fabric).releaseRolloutLock, (*etcd.Client).ReleaseRolloutLock}
	readRollout    = lockCall{
		func(f *fabric, s *server, _ uint32) (uint32, error) { return f.rolloutHolder(s) },
		func(c *etcd.Client, ctx context.Context, _ uint32) (uint32, error) { return c.RolloutHolder(ctx) }}
)

func (b *fakeBed) rolloutLock(i int, call lockCall, token uint32) (uint32, error) {
	return call.fake(b.fabric, b.servers[i], token)
}

func (b *etcdBed) rolloutLock(i int, call lockCall, token uint32) (holder uint32, err error) {
	err = b.client(i, func(ctx context.Context, c *etcd.Client) (err error) {
		holder, err = call.real(c, ctx, token)
		return err
	})
	return holder, err
}

func rolloutLockStays(t *testing.T, b bed) {
	const first, second = math.MaxUint32 - 1, 1
	// The first answer must be right: a board acts on it.
	holds := func(what string, via int, call lockCall, token, want uint32) {
		t.Helper()
		var holder uint32
		b.until(what, func() bool {
			var err error
			holder, err = b.rolloutLock(via, call, token)
			return err == nil
		})
		if holder != want {
			t.Fatalf("%s: the holder is %d, want %d", what, holder, want)
		}
	}
	boards := []int{0, 1, 2}
	foundOn(t, b, boards...)
	holds("at first", 0, readRollout, 0, 0)
	holds("taken", 0, takeRollout, first, first)
	holds("taken again", 1, takeRollout, first, first)
	holds("another board asks", 1, takeRollout, second, first)
	holds("another board releases", 2, releaseRollout, second, first)

	leader := 0
	b.until("a leader", func() bool {
		leader = slices.IndexFunc(boards, b.lead)
		return leader >= 0
	})
	b.kill(leader)
	holds("after an election", (leader+1)%3, readRollout, 0, first)
	b.kill((leader + 1) % 3)
	b.kill((leader + 2) % 3)
	for _, i := range boards {
		b.start(i, "", nil)
	}
	holds("after a power cut of all members", leader, readRollout, 0, first)

	done(t, b, func() error { return b.fence(0, true) })
	holds("under NOSPACE", 1, readRollout, 0, first)
	holds("released under NOSPACE", 1, releaseRollout, first, 0)
	refused(t, b, errFenced, func() error { _, err := b.rolloutLock(2, takeRollout, second); return err })
	done(t, b, func() error { return b.fence(0, false) })
	holds("the next board", 2, takeRollout, second, second)
}
