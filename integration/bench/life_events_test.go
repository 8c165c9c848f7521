package bench

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
)

const (
	// hopeless is how long is waited for what never comes back.
	hopeless = 20 * time.Second
	// connectedFor is how long members have to be connected before etcd v3.7.5 adds another one
	// (server/etcdserver/server.go, HealthInterval), and a little more. The events that add one begin after it, or what
	// they measure would be how long ago the members were started.
	connectedFor = 6 * time.Second
	// fillValue is the size of the values that fill a keyspace, in bytes; fillers write them.
	fillValue = 256 << 10
	fillers   = 4
	// longLog is more entries than etcd applies before it first cuts its log (memorySnapshotCount). From then on a new
	// member gets the leader's database, as in any cluster that is in use.
	longLog = 300
)

func (l *lifeLab) moves(choose part) figures {
	l.T.Helper()
	c := l.startWaiters(l.found(3, l.Boards()), choose)
	b := choose(c)
	w := l.pulse(fleet.Without(c.Voters, b)...)
	event := time.Now()
	// Another address for each board and round: the others' ARP tables still know who had it.
	b.SetAddress(netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 77, byte(3 + l.round), byte(10 + b.Index)}), 16))
	whole := l.mend(c.Voters, func(ctx context.Context) error { return l.way.moved(ctx, c, b) })
	return l.finish(w, event, whole)
}

func (l *lifeLab) allMove() figures {
	l.T.Helper()
	c := l.found(3, l.Pick(1, 2, 3))
	w := l.pulse(c.Voters...)
	event := time.Now()
	l.Move(netip.PrefixFrom(netip.AddrFrom4([4]byte{10, byte(78 + l.round), 0, 0}), 16), c.Voters...)
	w.Follow(c.Voters...)
	if !l.never {
		whole := l.mend(c.Voters, func(ctx context.Context) error { return l.way.moved(ctx, c, c.Voters...) })
		return l.finish(w, event, whole)
	}
	ctx, cancel := context.WithDeadline(l.T.Context(), event.Add(hopeless))
	defer cancel()
	watched := l.watch(ctx, c.Voters)
	err := l.way.moved(ctx, c, c.Voters...)
	if whole := <-watched; err == nil || whole.err == nil {
		l.T.Errorf("%s: back %v after all voters moved: that was thought to be impossible", l.way.name(),
			whole.at.Sub(event))
	}
	end := time.Now()
	w.Halt()
	return figures{gap: w.GapBetween(event, end), never: true}
}

func (l *lifeLab) restarts(choose part) figures {
	l.T.Helper()
	c := l.startWaiters(l.found(3, l.Boards()), choose)
	b := choose(c)
	w := l.pulse(fleet.Without(c.Voters, b)...)
	event := time.Now()
	// Before it is watched: until it goes down the cluster is whole.
	if err := l.way.restart(l.T.Context(), b); err != nil {
		l.T.Fatalf("%s: %v", l.way.name(), err)
	}
	whole := l.mend(c.Voters, func(context.Context) error { return nil })
	return l.finish(w, event, whole)
}

func (l *lifeLab) losesPower(choose part) figures {
	l.T.Helper()
	c := l.startWaiters(l.found(3, l.Boards()), choose)
	b := choose(c)
	w := l.pulse(fleet.Without(c.Voters, b)...)
	event := time.Now()
	boards.Vanish(b)
	return l.finish(w, event, time.Time{})
}

// mainsCut is counted from when the power is back; the gap too, because how long it was off says nothing.
func (l *lifeLab) mainsCut() figures {
	l.T.Helper()
	c := l.found(3, l.Pick(1, 2, 3))
	w := l.pulse(c.Voters...)
	l.PowerCut()
	for _, b := range c.Voters {
		b.PowerOn()
	}
	event := time.Now()
	l.way.back(c.Voters...)
	whole := l.mend(c.Voters, func(context.Context) error { return nil })
	f := l.finish(w, event, whole)
	f.gap = w.FirstAfter(event)
	return f
}

func (l *lifeLab) replaced() figures {
	l.T.Helper()
	c := l.found(3, l.Boards())
	dead := follower(c)
	l.fill(longLog, 100, c)
	l.wholeFor(l.way.settling())
	w := l.pulse(fleet.Without(c.Voters, dead)...)
	boards.Vanish(dead)
	ctx, cancel := context.WithTimeout(l.T.Context(), fleet.UntilReplaced)
	defer cancel()
	event, err := l.way.due(ctx, c, dead)
	if err != nil {
		l.T.Fatalf("%s: %v", l.way.name(), err)
	}
	voters := append(fleet.Without(c.Voters, dead), c.Standbys...)
	whole := l.mend(voters, func(ctx context.Context) error { return l.way.replace(ctx, c, dead) })
	return l.finish(w, event, whole)
}

func (l *lifeLab) grows() figures {
	l.T.Helper()
	c := l.found(1, l.Pick(1))
	others := l.Pick(2, 3)
	for _, b := range others {
		b.PowerOn()
	}
	l.way.wants(3, c)
	w := l.pulse(c.Leader)
	event := time.Now()
	whole := l.mend(l.Pick(1, 2, 3), func(ctx context.Context) error { return l.way.seat(ctx, c.Voters, others) })
	return l.finish(w, event, whole)
}

// newcomer switches on a board for a seat that is free, in a cluster that holds so many bytes.
func (l *lifeLab) newcomer(bytes int) figures {
	l.T.Helper()
	c := l.found(3, l.Pick(1, 2, 3))
	gone, late := c.Followers[1], l.Board(4)
	c.Voters = fleet.Without(c.Voters, gone)
	boards.Vanish(gone)
	l.unseat(gone, c)
	l.fill(bytes/fillValue, fillValue, c)
	l.wholeFor(connectedFor)
	w := l.pulse(c.Voters...)
	event := time.Now()
	whole := l.mend(append(c.Voters, late), func(ctx context.Context) error {
		return l.way.seat(ctx, c.Voters, []*boards.Board{late})
	})
	return l.finish(w, event, whole)
}

// wholeFor waits until the cluster was founded so long ago.
func (l *lifeLab) wholeFor(d time.Duration) {
	l.T.Helper()
	select {
	case <-time.After(time.Until(l.whole.Add(d))):
	case <-l.T.Context().Done():
		l.T.Fatal(l.T.Context().Err())
	}
}

// unseat removes the member of a board that is gone, so that its seat is free.
func (l *lifeLab) unseat(b *boards.Board, c fleet.Roles) {
	l.T.Helper()
	client := l.client(c.Voters...)
	defer client.Close()
	l.retry("member remove", func(ctx context.Context) error {
		list, err := client.MemberList(ctx)
		if err != nil {
			return err
		}
		for _, m := range list.Members {
			if m.PeerURLs[0] == fleet.PeerURL(b) {
				if _, err := client.MemberRemove(ctx, m.ID); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// fill writes so many values of a size in bytes.
func (l *lifeLab) fill(values, size int, c fleet.Roles) {
	l.T.Helper()
	value := make([]byte, size)
	if _, err := rand.Read(value); err != nil {
		l.T.Fatal(err)
	}
	keys := make(chan int, values)
	for n := range cap(keys) {
		keys <- n
	}
	close(keys)
	client := l.client(c.Voters...)
	defer client.Close()
	var filling sync.WaitGroup
	failed := make([]error, fillers)
	for i := range fillers {
		filling.Go(func() {
			for n := range keys {
				if err := put(l.T.Context(), client, fmt.Sprintf("fill/%06d", n), string(value)); err != nil {
					failed[i] = err
					return
				}
			}
		})
	}
	filling.Wait()
	for _, err := range failed {
		if err != nil {
			l.T.Fatalf("%s: filling: %v", l.way.name(), err)
		}
	}
}

// put puts a large value, which takes its time on a slow disk.
func put(ctx context.Context, client *clientv3.Client, key, value string) error {
	ctx, cancel := context.WithTimeout(ctx, fleet.Patience)
	defer cancel()
	_, err := client.Put(ctx, key, value)
	return err
}
