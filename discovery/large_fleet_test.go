package discovery

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

// TestLargeFleetsGossipLessOften: every fleet still probes at least every four seconds.
func TestLargeFleetsGossipLessOften(t *testing.T) {
	for boards, want := range map[int]struct{ gossip, probe time.Duration }{
		0:   {200 * time.Millisecond, time.Second},
		100: {200 * time.Millisecond, time.Second},
		101: {600 * time.Millisecond, 3 * time.Second},
		200: {800 * time.Millisecond, 4 * time.Second},
		500: {2 * time.Second, 4 * time.Second},
	} {
		g := &Gossip{config: Config{Expected: boards}, view: &view{}, bridge: newLogBridge(zerolog.Nop(), nil)}
		m := g.memberlistConfig(netip.AddrPort{}, nil)
		if m.GossipInterval != want.gossip || m.ProbeInterval != want.probe {
			t.Errorf("%d boards gossip every %v, and probe every %v", boards, m.GossipInterval, m.ProbeInterval)
		}
	}
}

// TestBeaconsLastUntilTheNextQuestion: a warning of a stranger would come and go otherwise.
func TestBeaconsLastUntilTheNextQuestion(t *testing.T) {
	for boards, about := range map[int]time.Duration{1: time.Minute, 9: time.Minute, 20: 3 * time.Minute,
		200: 21 * time.Minute} {
		now := time.Now()
		b := &beacons{living: func() int { return boards }, backlog: func() int { return 0 },
			now: func() time.Time { return now }, seen: map[beaconKey]ReceivedBeacon{{}: {Seen: now}}}
		pause := b.slowDown()
		if pause < about*3/4 || pause > about*5/4 {
			t.Errorf("one of %d boards asks again after %v, want about %v", boards, pause, about)
		}
		if now = now.Add(pause + queryTime); len(b.list()) != 1 {
			t.Errorf("one of %d boards forgets an answer before the next one comes", boards)
		}
		if now = now.Add(2 * about); len(b.list()) != 0 {
			t.Errorf("one of %d boards keeps an answer for too long", boards)
		}
	}
}

// TestLargeFleetTriesADeadSeedAsOftenAsASmallOne: each attempt is an ARP broadcast, which every board receives.
func TestLargeFleetTriesADeadSeedAsOftenAsASmallOne(t *testing.T) {
	const span = 100 * time.Hour
	for _, c := range []struct{ boards, expected int }{{5, 5}, {50, 50}, {50, 51}} {
		w, dead := &joinWorld{}, at("10.0.0.3:7946")
		for i := range c.boards - 1 {
			w.alive = append(w.alive, netip.AddrPortFrom(manyAddress(i), testPort))
		}
		inWorld(t, c.expected, []Seed{{"10.0.0.3", 7946}}, w, func(*joiner) {
			time.Sleep(time.Hour)
			first := w.attempts(dead)
			if len(first) == 0 || first[0] != 0 {
				t.Errorf("%+v: the first attempt is not made at once: %v", c, first)
			}
			time.Sleep(span)
			all := w.attempts(dead)
			for i := 1; i < len(all); i++ {
				if gap := all[i] - all[i-1]; gap > 7*time.Minute {
					t.Errorf("%+v: no attempt for %v, and the seed may be in no other profile", c, gap)
					break
				}
			}
			perMinute := float64(c.boards*(len(all)-len(first))) / span.Minutes()
			if perMinute < 8 || perMinute > 12 {
				t.Errorf("%+v: all boards together try %.1f times a minute, want about 10", c, perMinute)
			}
		})
	}
}

// TestLostBoardDoesNotSendAllToTheSeed: the seed knows more than others only of boards that have just come.
func TestLostBoardDoesNotSendAllToTheSeed(t *testing.T) {
	seed := at("10.0.0.2:7946")
	w := &joinWorld{up: []netip.AddrPort{seed}, absent: []netip.AddrPort{at("10.0.0.3:7946")}}
	for i := range largeFleet - 2 {
		w.alive = append(w.alive, netip.AddrPortFrom(manyAddress(i), testPort))
	}
	inWorld(t, largeFleet, []Seed{{"10.0.0.2", 7946}}, w, func(*joiner) {
		time.Sleep(15 * time.Second)
		w.mu.Lock()
		defer w.mu.Unlock()
		if len(w.tried) < 3 {
			t.Errorf("notes were compared with the seed alone: %v", w.tried)
		}
	})
}

// TestManyCandidatesAreJoinedOneAfterTheOther: one join that works brings the other candidates too.
func TestManyCandidatesAreJoinedOneAfterTheOther(t *testing.T) {
	for brought, want := range map[bool]int{true: eagerJoins, false: maxJoins} {
		synctest.Test(t, func(t *testing.T) {
			var joins atomic.Int32
			w := &joinWorld{}
			j := newJoiner(joinerConfig{countBoards: w.countBoards, pending: w.waiting, known: w.waiting,
				join: slowly(&joins)})
			var all []netip.AddrPort
			for i := range maxJoins {
				all = append(all, netip.AddrPortFrom(manyAddress(i), testPort))
				j.offer(all[i])
			}
			j.round(t.Context(), 0)
			if synctest.Wait(); brought {
				w.mu.Lock()
				w.unasked = all
				w.mu.Unlock()
			}
			if j.tasks.Wait(); int(joins.Load()) != want {
				t.Errorf("the first join brought all: %v; %d joins, want %d", brought, joins.Load(), want)
			}
		})
	}
}

// TestSeedsNeitherWaitNorDelayOthers: blank boards have answersWithin to learn of a cluster before they found one.
func TestSeedsNeitherWaitNorDelayOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var joins atomic.Int32
		w := &joinWorld{}
		j := newJoiner(joinerConfig{countBoards: w.countBoards, pending: w.waiting, known: w.waiting,
			join: slowly(&joins)})
		for i := range 2 * eagerJoins {
			j.seeds = append(j.seeds, Seed{manyAddress(i).String(), testPort})
		}
		j.offer(at("10.0.0.7:7946"))
		j.round(t.Context(), 0)
		if synctest.Wait(); int(joins.Load()) != len(j.seeds)+1 {
			t.Errorf("%d joins began at once, for %d seeds and one beacon", joins.Load(), len(j.seeds))
		}
		j.tasks.Wait()
	})
}

// slowly is a join that is counted, and takes a second.
func slowly(joins *atomic.Int32) func(netip.AddrPort) error {
	return func(netip.AddrPort) error {
		joins.Add(1)
		time.Sleep(time.Second)
		return nil
	}
}

// A board that restarts would be joined by all the others at once, and answer none of them in time.
func TestFewOfALargeFleetLookForALostBoard(t *testing.T) {
	const boards = 200
	lost, attempts := at("10.0.0.3:7946"), 0
	for range boards {
		w := &joinWorld{absent: []netip.AddrPort{lost}}
		for i := range boards - 2 {
			w.alive = append(w.alive, netip.AddrPortFrom(manyAddress(i), testPort))
		}
		inWorld(t, boards, nil, w, func(*joiner) {
			time.Sleep(30 * time.Second)
			attempts += len(w.attempts(lost))
		})
	}
	// Eleven rounds, with five boards in each.
	if attempts < 15 || attempts > 150 {
		t.Errorf("%d boards made %d attempts in half a minute, want about 55", boards, attempts)
	}
}

// A board looks for its twin for two seconds, and may have to try many dead addresses in that time.
func TestALargeFleetsBoardSlowsItsJoinsOnlyOnceItHasReachedAnother(t *testing.T) {
	for reached, want := range map[bool]int{false: 20, true: 2} {
		synctest.Test(t, func(t *testing.T) {
			var joins atomic.Int32
			w := &joinWorld{}
			j := newJoiner(joinerConfig{expected: largeFleet + 1, countBoards: w.countBoards, pending: w.waiting,
				known: addresses(largeFleet), join: slowly(&joins), reached: func() bool { return reached }})
			j.round(t.Context(), 0)
			if time.Sleep(2*time.Second - time.Millisecond); int(joins.Load()) != want {
				t.Errorf("a board was reached: %v; %d joins in two seconds, want %d", reached, joins.Load(), want)
			}
			j.tasks.Wait()
		})
	}
}

// After a move of the whole fleet, all known addresses are dead.
func TestDeadAddressesLeaveRoomForNamesAndBeacons(t *testing.T) {
	named, offered := at("10.0.0.2:7946"), at("10.0.0.3:7946")
	synctest.Test(t, func(t *testing.T) {
		w := &joinWorld{tried: map[netip.AddrPort][]time.Duration{}}
		j := newJoiner(joinerConfig{seeds: []Seed{{"seed", 7946}}, countBoards: w.countBoards, pending: w.waiting,
			known: addresses(2 * maxJoins),
			lookup: func(context.Context, string) ([]netip.Addr, error) {
				time.Sleep(time.Millisecond)
				return []netip.Addr{named.Addr()}, nil
			},
			join: func(a netip.AddrPort) error { time.Sleep(streamTimeout); return w.join(a) }})
		j.offer(offered)
		j.round(t.Context(), 0)
		if j.tasks.Wait(); len(w.attempts(named)) != 1 || len(w.attempts(offered)) != 1 {
			t.Errorf("joins at the named seed: %v; at the beacon's address: %v", w.attempts(named), w.attempts(offered))
		}
	})
}

// addresses is a list of n known boards.
func addresses(n int) func() []netip.AddrPort {
	return func() (all []netip.AddrPort) {
		for i := range n {
			all = append(all, netip.AddrPortFrom(manyAddress(i), testPort))
		}
		return all
	}
}
