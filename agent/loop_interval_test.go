package agent

import (
	"testing"
	"time"

	"muster/agent/internal/api"
	"muster/agent/internal/supervisor"
	"muster/bootstrap"
)

// TestRestGrowsWithTheFleet: small fleets react to gossip at once, and no member waits for more than a second.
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

func TestOnlyBoardsWithoutAMemberRestInALargeFleet(t *testing.T) {
	waits := bootstrap.Action{Do: bootstrap.Wait, Row: bootstrap.FoundWaiting}
	const rest = 3570 * time.Millisecond
	for _, c := range []struct {
		name        string
		others      int
		act         bootstrap.Action
		edit        func(*bootstrap.State)
		sleep, rest time.Duration
	}{
		{"a small fleet", 30, waits, nil, idle, 0},
		{"a large fleet", 149, waits, nil, rest, rest},
		{"the largest", 499, waits, nil, maxIdle, maxIdle},
		{"few have answered yet", 3, waits, func(s *bootstrap.State) { s.Backlog = true }, rest, rest},
		{"a member", 149, waits, func(s *bootstrap.State) { s.Disk.State = bootstrap.DiskMember }, idle, 0},
		{"a proposer", 149, bootstrap.Action{Do: bootstrap.Propose}, nil, idle, 0},
		{"a timer of the decision", 149, bootstrap.Action{Do: bootstrap.Wait, Again: time.Millisecond}, nil,
			time.Millisecond, rest},
	} {
		a := &Agent{etcd: &supervisor.Etcd{}}
		s := &a.board.state
		s.Want.Boards, s.Peers, s.Disk.State = 150, make([]bootstrap.Peer, c.others), bootstrap.DiskEmpty
		if c.edit != nil {
			c.edit(s)
		}
		if sleep, rest := a.pause(c.act, maxIdle, false); sleep != c.sleep || rest != c.rest {
			t.Errorf("%s: sleeps %v and rests %v, want %v and %v", c.name, sleep, rest, c.sleep, c.rest)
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
		"the data is archived": {bootstrap.Action{Do: bootstrap.ArchiveData, Row: bootstrap.Removed},
			func(*Agent) {}, false},
		"a request cannot be judged": {waits, func(a *Agent) { a.requests.early = []api.Request{{}} }, false},
		"a member is missing":        {waits, func(a *Agent) { a.fleet.missing = true }, false},
	} {
		a := &Agent{fleet: &fleet{}}
		if c.edit(a); a.isSteady(c.act) != c.want {
			t.Errorf("%s: at rest is %v", name, !c.want)
		}
	}
}
