package etcd

import (
	"slices"
	"testing"
	"time"

	"muster/bootstrap"
)

// TestLostPublishIsRepeated has a leader drop a starting member's proposal, as it does during a hand-over. etcd by
// itself would repeat it after 105 s, which is longer than the test waits.
func TestLostPublishIsRepeated(t *testing.T) {
	t.Parallel()
	cs := members(t, 3, TLSFiles{})
	for i := range cs {
		cs[i].Election = 50 * time.Second
	}
	children, ready := spawnAll(t, cs)
	status, err := dial(t, cs...).Status(soon(t), cs[0].ClientURL)
	if err != nil {
		t.Fatal(err)
	}
	leader := slices.IndexFunc(ready, func(e Event) bool { return e.MemberID == status.Leader })
	late, dead := (leader+1)%3, (leader+2)%3
	c := dial(t, cs[leader])
	kill(t, children[dead])
	kill(t, children[late])
	if c.MoveLeader(t.Context(), cs[leader].ClientURL, ready[dead].MemberID) == nil {
		t.Fatal("a dead member leads")
	}
	back := spawn(t, restarted(cs[late]))
	next(t, back, EventStarted)
	for next(t, back, EventCatchUp).CatchUp.Stage != bootstrap.StageReplaying {
		// This stage says that it has a leader and is not ready.
	}
	eventually(t, "the hand-over ends", func() bool {
		_ = c.MoveLeader(t.Context(), cs[leader].ClientURL, ready[late].MemberID) // the status tells
		status, err := c.Status(t.Context(), cs[leader].ClientURL)
		return err == nil && status.Leader == ready[late].MemberID
	})
	next(t, back, EventReady)
	list := membersOf(t, c)
	m := list[slices.IndexFunc(list, func(m Member) bool { return m.ID == ready[late].MemberID })]
	if m.Name != cs[late].Name || !slices.Equal(m.ClientURLs, []string{cs[late].ClientURL}) {
		t.Errorf("it has published %+v", m)
	}
}

func TestPublishWatch(t *testing.T) {
	waiting := publishState{request: 7, leader: 1, first: 1, last: 10, applied: true}
	but := func(change func(*publishState)) publishState {
		l := waiting
		change(&l)
		return l
	}
	copied := but(func(l *publishState) { l.first, l.last = 501, 500 })
	opening := but(func(l *publishState) { l.first, l.last, l.applied = 501, 500, false })
	for _, tt := range []struct {
		name  string
		looks []publishState // a second apart; the last one stays
		want  []int          // the seconds at which it proposes
	}{
		{"pauses double, and end at etcd's own", []publishState{waiting}, []int{4, 12}},
		{"no leader", []publishState{but(func(l *publishState) { l.leader = 0 })}, nil},
		{"the first leader gets etcd's own proposal", []publishState{{request: 7}, {request: 7}, waiting}, []int{6, 14}},
		{"another leader", []publishState{waiting, but(func(l *publishState) { l.leader = 2 })}, []int{1, 5, 13}},
		{"a database, once it is open", []publishState{waiting, opening, opening, copied}, []int{3, 7, 15}},
		{"a log that grows and is trimmed",
			[]publishState{waiting, but(func(l *publishState) { l.first, l.last = 11, 99 })}, []int{4, 12}},
		{"entries wait to be applied", []publishState{but(func(l *publishState) { l.applied = false })}, nil},
		{"which request it is, is unknown", []publishState{but(func(l *publishState) { l.request = 0 })}, nil},
		{"a request must be seen twice", []publishState{waiting, waiting, waiting, waiting,
			but(func(l *publishState) { l.request = 8 })}, []int{5, 13}},
	} {
		w := publishWatch{first: 4 * time.Second, most: 16 * time.Second}
		var got []int
		for n := range 60 {
			if w.due(time.Unix(int64(n), 0), tt.looks[min(n, len(tt.looks)-1)]) {
				got = append(got, n)
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: proposed at %v, want %v", tt.name, got, tt.want)
		}
	}
}
