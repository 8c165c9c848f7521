package discovery

import (
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyALargeFleetLimitsItsRepairs(t *testing.T) {
	for boards, want := range map[int]int{largeFleet: 100, 150: maxAsking + 2} {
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
func TestJoinsAtDeadAddressesAreFree(t *testing.T) {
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

// An overloaded board accepts connections and answers too late. Free retries would keep it overloaded.
func TestJoinsThatFailHalfwayCount(t *testing.T) {
	g, busy := start(t, manyConfig(0, 150)), netip.AddrPortFrom(manyAddress(303), testPort)
	listener, err := net.Listen("tcp", busy.String())
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
			c.Close()
		}
	}()
	for range 2 * joinBurst {
		if g.liveness.join(busy) == nil {
			t.Fatal("a join worked without an answer")
		}
	}
	if g.liveness.budget.mayJoin() {
		t.Errorf("the budget is not spent after %d joins", 2*joinBurst)
	}
}

func TestALargeFleetWaitsForABoardThatRestartsBeforeItProbes(t *testing.T) {
	all := []*Gossip{start(t, manyConfig(0, 150)), start(t, manyConfig(1, 150))}
	eventually(t, time.Minute, "both see each other", func() bool { return missing(all) == 0 })
	left := time.Now()
	if err := all[1].Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	eventually(t, time.Minute, "the board is gone", func() bool { return all[0].view.living() == 0 })
	if took := time.Since(left); took < largeFleetConfirm*3/4 {
		t.Errorf("the board was probed and given up after %v", took)
	}
}

// Seeds are joined without a look at the budget, and one that never counts as met is joined in every round.
func TestTheBudgetRunsUpNoDebt(t *testing.T) {
	g, other := start(t, manyConfig(0, 500)), start(t, manyConfig(1, 500))
	for range 4 * joinBurst {
		if err := g.liveness.join(other.config.self()); err != nil {
			t.Fatal(err)
		}
	}
	if tokens := g.liveness.budget.joins.Tokens(); tokens < 0 {
		t.Errorf("%.1f joins are left", tokens)
	}
}
