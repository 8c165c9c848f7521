package discovery

import (
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

// TestWatchFollowsASwap: a board at another board's address waits for its own, unless another machine has that now.
func TestWatchFollowsASwap(t *testing.T) {
	const never = time.Hour
	own, other := netip.MustParseAddr("10.0.0.5"), netip.MustParseAddr("10.0.0.9")
	for _, test := range []struct {
		name        string
		unplugged   bool          // the own address is still there, on a link that is down
		reassigned  time.Duration // when a machine begins to answer at the own address
		least, most time.Duration // until the board moves
	}{
		{"at the same moment", false, 0, 0, time.Second},
		{"the other board follows later", false, 5 * time.Second, 5 * time.Second, 6 * time.Second},
		{"a conflict, no swap", false, never, lostAddressWait, lostAddressWait + time.Second},
		{"the board would answer itself", true, 0, lostAddressWait, lostAddressWait + time.Second},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := board(t, "eth0 10.0.0.9/24", "default eth0 1")
				if test.unplugged {
					v.Links = append(v.Links, Link{Index: 99, Name: "eth1"})
					v.Addrs = append(v.Addrs, Addr{Link: 99, Prefix: netip.PrefixFrom(own, 24)})
				}
				w := newAddressWatch(Selector{}, Choice{Address: own}, func() (Network, error) { return v, nil },
					zerolog.Nop())
				begin := time.Now()
				var addressProbes atomic.Int64
				w.probeAddress = func(at netip.Addr) bool {
					addressProbes.Add(1)
					return at == own && time.Since(begin) >= test.reassigned
				}
				w.Others([]netip.Addr{other})
				next, end := w.begin(t)
				defer end()
				for next() != other.String() && time.Since(begin) < time.Minute {
					time.Sleep(100 * time.Millisecond)
				}
				if took := time.Since(begin); took < test.least || took > test.most {
					t.Errorf("moved after %v, want %v to %v", took, test.least, test.most)
				}
				before := addressProbes.Load()
				time.Sleep(time.Minute)
				if more := addressProbes.Load() - before; more > 0 {
					t.Errorf("%d knocks after the move", more)
				}
			})
		})
	}
}

// The look that finds an address may be the last one before that address is gone.
func TestWatchWaitsForAnAddressThatItHasSeenOnce(t *testing.T) {
	own, other := netip.MustParseAddr("10.0.0.5"), netip.MustParseAddr("10.0.0.9")
	for name, test := range map[string]struct {
		before []string
		others []netip.Addr
	}{
		"another board has the next one": {[]string{"eth0 10.0.0.5/24"}, []netip.Addr{other}},
		"the next one was beside it":     {[]string{"eth0 10.0.0.5/24", "eth0 10.0.0.9/24"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := board(t, append(test.before, "default eth0 1")...)
				w := newAddressWatch(Selector{}, Choice{}, func() (Network, error) { return v, nil }, zerolog.Nop())
				if w.look(); w.current.Address != own {
					t.Fatalf("began at %v", w.current.Address)
				}
				w.Others(test.others)
				time.Sleep(lostAddressWait + time.Second)
				v = board(t, "eth0 10.0.0.9/24", "default eth0 1")
				if w.look(); w.current.Address != own {
					t.Errorf("moved to %v at once", w.current.Address)
				}
				time.Sleep(lostAddressWait)
				if w.look(); w.current.Address != other {
					t.Errorf("still at %v after %v", w.current.Address, lostAddressWait)
				}
			})
		})
	}
}

func TestAnswers(t *testing.T) {
	inNamespaces(t, 1, func(t *testing.T, _ int) {
		ip(t, "link", "set", "lo", "up")
		l, err := net.Listen("tcp", "127.0.0.1:7946")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		// This namespace has no route to the last one.
		for at, want := range map[string]bool{"127.0.0.1:7946": true, "127.0.0.1:7947": true, "10.5.0.1:7946": false} {
			if got := answers(netip.Addr{}, netip.MustParseAddrPort(at)); got != want {
				t.Errorf("%s: %v, want %v", at, got, want)
			}
		}
	})
}
