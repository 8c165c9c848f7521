package agent

import (
	"testing"
	"time"

	"muster/agent/internal/api"
	"muster/bootstrap"
)

// TestRestGrowsWithTheFleet: small fleets react to gossip at once, and no fleet waits for more than a second.
func TestRestGrowsWithTheFleet(t *testing.T) {
	for _, c := range []struct {
		others     int
		took, want time.Duration
	}{
		{3, time.Second, 0}, {9, time.Second, 0}, {49, time.Millisecond, 4 * time.Millisecond},
		{199, time.Second, time.Second},
	} {
		if got := debounceTime(c.took, c.others); got != c.want {
			t.Errorf("%d other boards, after a look of %v: %v, want %v", c.others, c.took, got, c.want)
		}
	}
}

// TestLargeFleetsLookLessOften: small fleets iterate once a second, and every fleet at least every five seconds.
func TestLargeFleetsLookLessOften(t *testing.T) {
	for others, want := range map[int]time.Duration{0: idle, 10: idle, 19: 1900 * time.Millisecond, 199: maxIdle} {
		if got := idleInterval(others); got != want {
			t.Errorf("beside %d boards: %v, want %v", others, got, want)
		}
	}
}

// TestPendingWorkIsCheckedSoon: only an idle member or standby may sleep longer.
func TestPendingWorkIsCheckedSoon(t *testing.T) {
	waits := bootstrap.Action{Do: bootstrap.Wait, Row: bootstrap.JoinStandby}
	for name, c := range map[string]struct {
		act  bootstrap.Action
		edit func(*Agent)
		want bool
	}{
		"a standby": {waits, func(*Agent) {}, true},
		"a seat is given": {bootstrap.Action{Do: bootstrap.Add, Row: bootstrap.Restart},
			func(*Agent) {}, false},
		"the data is set aside": {bootstrap.Action{Do: bootstrap.SetAside, Row: bootstrap.Removed},
			func(*Agent) {}, false},
		"an order cannot be judged": {waits, func(a *Agent) { a.orders.early = []api.Order{{}} }, false},
		"a member is missing":       {waits, func(a *Agent) { a.fleet.missing = true }, false},
	} {
		a := &Agent{fleet: &fleet{}}
		if c.edit(a); a.isSteady(c.act) != c.want {
			t.Errorf("%s: at rest is %v", name, !c.want)
		}
	}
}
