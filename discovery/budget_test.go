package discovery

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyACrowdLimitsItsRepairs(t *testing.T) {
	for boards, want := range map[int]int{gossipCrowd: 100, 150: maxAsking + 2} {
		synctest.Test(t, func(t *testing.T) {
			b, streams := newBudget(Config{Expected: boards}), 0
			for range 100 {
				if b.spendStream() {
					streams++
				}
				time.Sleep(100 * time.Millisecond)
			}
			if streams != want {
				t.Errorf("one of %d boards challenges %d times over TCP in 10 s, want %d", boards, streams, want)
			}
		})
	}
}

// A board that returns must be able to try all the addresses that it knows, however many of them are dead.
func TestOnlyJoinsThatWorkCount(t *testing.T) {
	configure := func(i int) Config {
		c := manyConfig(i, 150)
		c.Seeds = nil
		return c
	}
	g, other := start(t, configure(300)), start(t, configure(301))
	for range 2 * joinBurst {
		if g.liveness.join(netip.AddrPortFrom(manyAddress(302), testPort)) == nil || !g.liveness.budget.mayJoin() {
			t.Fatal("a join at a dead address worked, or counted")
		}
	}
	for range 2 * joinBurst {
		if err := g.liveness.join(other.config.self()); err != nil {
			t.Fatal(err)
		}
	}
	if g.liveness.budget.mayJoin() {
		t.Errorf("the budget is not spent after %d joins", 2*joinBurst)
	}
}
