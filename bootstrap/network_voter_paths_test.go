package bootstrap

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
)

// wired is a fleet of healthy voters a, b, c … and the standby s, in which some connections fail.
type wired struct {
	voters  int
	blocked []string // "ab": a does not reach b
	hidden  bool     // gossip does not show a board that is not reached either
	older   string   // the boards whose gossip metadata says nothing about their paths
}

func (w wired) names() []string { return strings.Split("abcdefg"[:w.voters], "") }

func (w wired) metadata(board string) Peer {
	p := with(peer(board, board[0]-'a'+1), holding(planID()))
	p.Member, p.State, p.Since = strings.Repeat(board, 16), Restart, t0.Add(-time.Hour)
	return p
}

// view returns what a board knows after a minute, with the gossip metadata that the voters show by then.
func (w wired) view(board string) State {
	return w.folded(board, func(other string) string {
		if strings.Contains(w.older, other) {
			return ""
		}
		s := w.folded(other, func(string) string { return "" })
		return Metadata(s, Own{Self: s.Self, Disk: s.Disk, Fits: MatchSame}).Unreached
	})
}

func (w wired) folded(board string, unreached func(board string) string) State {
	s := seenFrom("e")
	s.Self.ID, s.Self.Name, s.Peers, s.Cluster.Members = board, board, nil, nil
	for _, name := range w.names() {
		p := w.metadata(name)
		s.Cluster.Members = append(s.Cluster.Members, Member{ID: p.Member, Name: name, PeerURL: p.PeerURL, Started: true})
		if name == board {
			s.Disk, s.Etcd, s.Row = voter().Disk, Etcd{Proc: ProcRunning, Quorum: QuorumHeld}, Restart
			s.Disk.Member = p.Member
		} else if p.Unreached = unreached(name); !w.hidden || !slices.Contains(w.blocked, board+name) {
			s.Peers = append(s.Peers, p)
		}
	}
	for port, url := range PortsToTry(s) {
		if slices.ContainsFunc(w.names(), func(to string) bool {
			return url == w.metadata(to).PeerURL && slices.Contains(w.blocked, board+to)
		}) {
			s.Blocked = append(s.Blocked, port)
		}
	}
	return held(s)
}

// margin tries every set of failures: a majority that all reach each other must be left.
func (w wired) margin() int {
	names := w.names()
	linked := func(set uint) bool {
		return !slices.ContainsFunc(w.blocked, func(path string) bool {
			return set>>slices.Index(names, path[:1])&1 == 1 && set>>slices.Index(names, path[1:])&1 == 1
		})
	}
	margin := w.voters
	for failed := range uint(1) << w.voters {
		survives := false
		for set := range uint(1) << w.voters {
			survives = survives || set&failed == 0 && bits.OnesCount(set) > w.voters/2 && linked(set)
		}
		if !survives {
			margin = min(margin, bits.OnesCount(failed)-1)
		}
	}
	return max(margin, 0)
}

func mayFail(s State) int {
	n, _ := Assess(s, RollCall{}).Margin.MayFail()
	return n
}

// Where only etcd's port is closed, each end also hears the other's complaint.
func TestOneBlockedPathCostsOneVoter(t *testing.T) {
	s := wired{voters: 5, blocked: []string{"de", "ed"}}.view("d")
	if s.Unreached = []Port{{Board: "e", Number: 2380}}; mayFail(s) != 1 {
		t.Errorf("with the complaint of the other end: %d may fail, want 1", mayFail(s))
	}
	if s.Unreached = append(s.Unreached, Port{Board: "a", Number: 2380}); Assess(s, RollCall{}).Healthy(s.Disk.Member) {
		t.Error("healthy despite the complaint of a third voter")
	}
}

func TestMarginCountsThePathsBetweenVoters(t *testing.T) {
	for name, c := range map[string]struct {
		wired
		want int
	}{
		"all paths are open":        {wired{voters: 3}, 1},
		"two on an isolating Wi-Fi": {wired{voters: 3, blocked: []string{"bc", "cb"}, hidden: true}, 0},
		"one way":                   {wired{voters: 3, blocked: []string{"bc"}}, 0},
		"one end says nothing":      {wired{voters: 3, blocked: []string{"bc", "cb"}, hidden: true, older: "b"}, 0},
		"several say nothing":       {wired{voters: 5, older: "abc"}, 2},
		"two of five":               {wired{voters: 5, blocked: []string{"de", "ed"}, hidden: true}, 1},
		"two pairs of five":         {wired{voters: 5, blocked: []string{"bc", "ed"}}, 0},
		"one way among seven":       {wired{voters: 7, blocked: []string{"gb"}}, 2},
		"three of seven":            {wired{voters: 7, blocked: []string{"ef", "fg", "ge"}, hidden: true}, 1},
	} {
		for _, board := range append(c.names(), "s") {
			s := c.view(board)
			a := Assess(s, RollCall{})
			if n, known := a.Margin.MayFail(); n != c.want || !known || a.Outage.Cause != "" {
				t.Errorf("%s, from %s: %+v, %+v, want %d", name, board, a.Margin, a.Outage, c.want)
			}
			if witness := board == "a" || board == "s"; witness && s.Warns("port/peer") != (len(c.blocked) > 0) {
				t.Errorf("%s, from %s: %v", name, board, s.Warnings)
			}
		}
	}
}

// A voter may count less than the others, because it also takes a board that it does not reach for down.
func TestNoBoardOverstatesTheMargin(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 150 {
		w := wired{voters: 3 + i%3*2, hidden: i%2 == 0}
		for range random.IntN(w.voters + 1) {
			if from, to := random.IntN(w.voters), random.IntN(w.voters); from != to {
				w.blocked = append(w.blocked, w.names()[from]+w.names()[to])
			}
		}
		want := w.margin()
		if got := mayFail(w.view("s")); got != want {
			t.Errorf("%+v: the standby says %d, want %d", w, got, want)
		}
		for _, board := range w.names() {
			if got := mayFail(w.view(board)); got > want {
				t.Errorf("%+v: %s says %d, want %d at most", w, board, got, want)
			}
		}
	}
}

func TestARestartBlocksNoPath(t *testing.T) {
	// b has probed c while c was off, and its gossip metadata still says so.
	s := wired{voters: 3, blocked: []string{"bc"}, hidden: true}.view("a")
	s.peer("c").Since, s.Severed = s.Now, nil
	if s = after(s, blockedFor-time.Second); mayFail(s) != 1 || len(s.Warnings) > 0 {
		t.Errorf("when c has just returned: margin %d, %v", mayFail(s), s.Warnings)
	}
	s = after(s, time.Second)
	if mayFail(s) != 0 || !strings.Contains(fmt.Sprint(s.Warnings), "etcd peer connections are failing between b and c") {
		t.Errorf("when b still does not reach it: margin %d, %v", mayFail(s), s.Warnings)
	}
	for name, e := range map[string]edit{
		"c's etcd is stopped":    func(s *State) { s.peer("c").Role = "none" },
		"b's own link is down":   func(s *State) { s.Self.Lacks = "no cable" },
		"b's etcd is stopped":    func(s *State) { s.Etcd.Proc = ProcStopped },
		"c has lost its seat":    func(s *State) { s.Cluster.Members = s.Cluster.Members[:2] },
		"the port answers again": func(s *State) { s.Blocked = nil },
	} {
		s := wired{voters: 3, blocked: []string{"bc"}}.view("b")
		before := unreachedVoters(s)
		if e(&s); before != "cccc" || unreachedVoters(after(s, time.Second)) != "" {
			t.Errorf("%s: b shows %q, and before %q", name, unreachedVoters(after(s, time.Second)), before)
		}
	}
}

func TestAZoneIsCriticalIfTheOthersDoNotReachEachOther(t *testing.T) {
	s := wired{voters: 5, blocked: []string{"de"}}.view("s")
	s.Want.Zones = "x y z"
	for board, zone := range map[string]int{"a": 1, "b": 1, "c": 2, "d": 3, "e": 3} {
		s.peer(board).Zone = zone
	}
	s.Disk.Cluster = planID()
	if got := Assess(s, RollCall{}).Margin.CriticalZones; !slices.Equal(got, []string{"x"}) {
		t.Errorf("critical: %q", got)
	}
}

func TestABoardWithoutALinkBlamesNoOther(t *testing.T) {
	for name, e := range map[string]edit{"gossip still shows the voters": same, "it has given them up": absent("b", "c")} {
		for from, s := range map[string]State{"voter": leaderlessVoter(), "standby": seenFrom("e")} {
			s.Self.Lacks, s.Self.Remedy = "no link on eth0", problem.Steps{{Text: "check the cable"}}
			s.Disk.Hardware, s.Cluster.AsOf = MatchSame, t0.Add(-time.Hour)
			e(&s)
			a := Assess(s, RollCall{})
			if _, known := TakesWrites(s); known || a.Outage.Cause != CauseUnanswered {
				t.Errorf("%s, on a %s: %q, margin %q", name, from, a.Outage.Text, a.Margin)
			}
			hints := []string{a.Outage.Hint.String()}
			if from == "voter" {
				hints = append(hints, Decide(s).Hint.String())
			}
			for _, hint := range hints {
				if hint != "the board is disconnected from the network, though the other boards may still be working: no link on eth0; check the cable" {
					t.Errorf("%s, on a %s: %q", name, from, hint)
				}
			}
		}
	}
}
