package etcd

import (
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestStopAtTheBarrier is a founder that is asked to stop while the first one's port is bound and not served.
func TestStopAtTheBarrier(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c := members(t, 3, TLSFiles{})[1]
	c.StartAfter = "http://" + l.Addr().String()
	ch := spawn(t, c)
	if _, err := l.Accept(); err != nil {
		t.Fatal(err)
	}
	if err := ch.Stop(soon(t)); err != nil {
		t.Fatal(err)
	}
	if e := ch.Exit(); e.Kind != ExitRequested {
		t.Errorf("it ended as %v", e)
	}
	if _, err := os.Stat(c.Dir); !os.IsNotExist(err) {
		t.Errorf("etcd was started all the same: %v", err)
	}
}

// unhurried is a raft timing with which raft by itself holds no election within the time of a test.
func unhurried(cs []Config) []Config {
	for i := range cs {
		cs[i].Heartbeat, cs[i].Election = time.Second, 50*time.Second
	}
	return cs
}

// TestFirstElectionDoesNotWaitForATimeout founds a cluster, and starts it again after a power cut. etcd by itself
// does not hurry with two members, and a single one still waits for the random part of its timeout (v3.7.5
// server/etcdserver/server.go, adjustTicks). So that case is repeated.
func TestFirstElectionDoesNotWaitForATimeout(t *testing.T) {
	t.Parallel()
	for voters, starts := range map[int]int{1: 6, 2: 2} {
		cs := unhurried(members(t, voters, certificates(t)))
		for start := range starts {
			begun := time.Now()
			children, _ := spawnAll(t, cs)
			if took := time.Since(begun); took >= cs[0].Election/2 {
				t.Fatalf("start %d of %d voters: a leader after %v", start+1, voters, took)
			}
			for i, ch := range children {
				kill(t, ch)
				cs[i] = restarted(cs[i])
			}
		}
	}
}

// TestReturningMemberDoesNotDisturbTheLeader has the member come back that is the first to stand for election. It does
// so before it has heard from the leader, whose heartbeats are a second apart.
func TestReturningMemberDoesNotDisturbTheLeader(t *testing.T) {
	t.Parallel()
	cs := unhurried(members(t, 3, certificates(t)))
	slices.SortFunc(cs, func(a, b Config) int { return strings.Compare(a.PeerURL, b.PeerURL) })
	children, _ := spawnAll(t, cs)
	if err := children[0].Stop(soon(t)); err != nil { // it hands over leadership if it has it
		t.Fatal(err)
	}
	c := dial(t, cs[1:]...)
	led := func() (leader string, term uint64) {
		t.Helper()
		s, err := c.Status(soon(t), cs[1].ClientURL)
		if err != nil {
			t.Fatal(err)
		}
		return s.Leader, s.Term
	}
	leader, term := led()
	for range 5 {
		back := spawn(t, restarted(cs[0]))
		next(t, back, EventStarted)
		next(t, back, EventReady)
		if l, n := led(); l != leader || n != term {
			t.Fatalf("leader %s in term %d; it was %s in term %d", l, n, leader, term)
		}
		kill(t, back)
	}
}

func TestCandidates(t *testing.T) {
	a := member(0xa, "", []string{"http://10.0.0.3:2380"}, nil, false)
	b := member(0xb, "", []string{"http://10.0.0.1:2380"}, nil, false)
	c := member(0xc, "", []string{"http://10.0.0.2:2380"}, nil, false)
	learner := member(0xd, "", []string{"http://10.0.0.0:2380"}, nil, true)
	for _, tt := range []struct {
		name   string
		list   []Member
		self   string
		place  int
		others []string
	}{
		{"the lowest peer URL first", []Member{a, b, c}, "b", 0,
			[]string{"http://10.0.0.2:2380", "http://10.0.0.3:2380"}},
		{"the others after it", []Member{a, b, c}, "a", 2, []string{"http://10.0.0.1:2380", "http://10.0.0.2:2380"}},
		{"learners do not vote", []Member{a, learner, b}, "a", 1, []string{"http://10.0.0.1:2380"}},
		{"nor do they stand", []Member{a, learner, b}, "d", -1, nil},
		{"alone", []Member{a}, "a", 0, nil},
		{"not listed", []Member{b, c}, "a", -1, nil},
	} {
		if place, others := candidates(tt.list, tt.self); place != tt.place || !slices.Equal(others, tt.others) {
			t.Errorf("%s: place %d, others %q; want %d, %q", tt.name, place, others, tt.place, tt.others)
		}
	}
}
