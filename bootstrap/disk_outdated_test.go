package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// doubting is a board with data whose agent has just started, beside the others of its
// fleet; no quorum has answered.
func doubting() State {
	s := stopped()
	s.Disk.Watched, s.Disk.Log, s.Inquiring = false, LogPosition{5, 200}, t0
	for i := range s.Peers {
		s.Peers[i].Healthy = false
	}
	return s
}

// blank is a founder with an empty disk whose agent has just started, and which knows the plan.
func blank() State {
	s := empty()
	s.Plan, s.Disk.Watched, s.Inquiring, s.Here = plan(), false, t0, t0
	s.Peers = []Peer{peer("b", 2), peer("c", 3)}
	return s
}

// single is the same where the disk lists no other voter.
func single() State {
	s := doubting()
	s.Disk.Members = list("a").Members
	return s
}

// remembers is what board b or another says that it remembers of board a's member.
func remembers(board string, log LogPosition, saw ...string) WitnessAnswer {
	return WitnessAnswer{Board: board, MemberHosts: []MemberHost{{Member: memberID("a"), Board: "a", Life: "a1",
		Log: log}}, Saw: saw}
}

func witnessed(list ...WitnessAnswer) func(*State) { return func(s *State) { s.WitnessAnswers = list } }

func olderRows() []row {
	same := LogPosition{5, 200}
	short := func(s *State) {
		s.WitnessAnswers = []WitnessAnswer{remembers("b", LogPosition{5, 500}, memberID("a"))}
	}
	later := func(s *State) { // all have had the time to answer
		s.Inquiring = t0.Add(-discoveryWait)
		for i := range s.Peers {
			s.Peers[i].Since = s.Inquiring
		}
	}
	lately := func(s *State) { s.Twins = map[string]time.Time{"a": t0.Add(-time.Minute)} }
	answers := func(s *State) { s.Cluster = list("a", "b", "c") }
	return []row{
		{"disk/older another board remembers more than the disk has", doubting, short, Hold,
			"b saw its raft log reach entry 500 of term 5, but the log now ends at entry 200"},
		{"disk/older a later term may hold a vote", doubting, witnessed(remembers("b", LogPosition{6, 200})), Hold, "term 6"},
		{"disk/older a quorum without it lets it go", doubting, both(short, answers), ArchiveData,
			"this board's disk is outdated:"},
		{"disk/older the quorum is given time to answer", doubting, func(s *State) { short(s); s.Here = t0 }, Wait,
			"Within a minute, Muster will"},
		{"restart on request an older disk goes", doubting, both(short, func(s *State) { s.Request = RequestYield }),
			ArchiveData, ""},
		{"disk/older most of what is remembered counts", doubting, witnessed(remembers("c", same, memberID("a")),
			remembers("b", LogPosition{5, 201})), Hold, "b saw its raft log reach entry 201"},
		{"restart waits for a word of the others", doubting, nil, Wait, "asking the other boards"},
		{"restart one board that remembers it is not enough", doubting, witnessed(remembers("b", same)), Wait,
			"asking the other boards"},
		{"restart two boards of three voters are", doubting,
			both(later, witnessed(remembers("b", same), remembers("d", same))), Start, ""},
		{"restart nor are so many as an old member list asks for", doubting, both(later, func(s *State) {
			s.Disk.Members, s.WitnessAnswers = list("a", "b").Members, []WitnessAnswer{remembers("b", same)}
		}), Wait, "asking the other boards"},
		{"restart one that is asked may know more than those who are enough", doubting,
			witnessed(remembers("b", same, memberID("a")), remembers("d", same)), Wait, "asking the other boards"},
		{"restart all who live have answered", doubting, witnessed(remembers("b", same, memberID("a")),
			WitnessAnswer{Board: "c"}, WitnessAnswer{Board: "d"}), Start, ""},
		{"restart the boards of all voters have answered, and one has lost its disk", doubting,
			both(later, witnessed(remembers("b", same), WitnessAnswer{Board: "c"})), Start, ""},
		{"restart the boards of all voters have answered, and none has seen it run", doubting,
			both(later, witnessed(WitnessAnswer{Board: "b"}, WitnessAnswer{Board: "c"})), Start, ""},
		{"restart a board that does not know it says nothing", doubting, witnessed(remembers("b", same),
			WitnessAnswer{Board: "d"}), Wait, "asking the other boards"},
		{"restart a board that has seen it run is enough", doubting, both(later,
			witnessed(remembers("b", same, memberID("a")))), Start, ""},
		{"restart a quorum without it is enough", doubting, both(later, answers), Start, ""},
		{"restart a minute is enough", doubting, func(s *State) { s.Inquiring = t0.Add(-time.Minute) }, Start, ""},
		{"restart a log that is further than remembered is fine", doubting, both(later,
			witnessed(remembers("b", LogPosition{5, 150}, memberID("a")))), Start, ""},
		{"restart an agent that has run the member itself needs nobody", doubting,
			func(s *State) { short(s); s.Disk.Watched = true }, Start, ""},
		{"restart a board that has just been seen gets its time to answer", doubting, both(later, func(s *State) {
			s.WitnessAnswers, s.peer("b").Since = []WitnessAnswer{remembers("d", same, memberID("a"))}, t0
		}), Wait, "asking the other boards"},
		{"restart nobody else has the data of a single voter", single, both(later, short), Start, ""},
		{"restart a single voter among other boards asks them too", single, later, Wait, "asking the other boards"},
		{"restart a voter that is meant to be the only one has nobody to ask", single,
			func(s *State) { s.Peers, s.Want.Voters = nil, 1 }, Start, ""},
		{"disk/older a single voter of a time before there were more", single, func(s *State) {
			short(s)
			s.WitnessAnswers[0].Others = 2
		}, Hold, "this board's disk is outdated:"},
		{"disk/older an empty disk of a life that has started a member", blank, witnessed(remembers("b", same)),
			ArchiveData, "b saw this board run etcd member"},
		{"disk/older a standby of that time", blank, func(s *State) {
			s.Plan.Founders = s.Plan.Founders[1:]
			s.WitnessAnswers = []WitnessAnswer{{Board: "b", MemberHosts: []MemberHost{{Member: "77", Board: "a", Life: "a1"}}}}
		}, ArchiveData, "member 77"},
		{"disk/older not while another board shows the same ID", blank, both(witnessed(remembers("b", same)),
			func(s *State) { s.Shadow = "10.0.0.9" }), Wait, "the same board ID"},
		{"disk/older not while another board lately showed the same ID", blank, both(witnessed(remembers("b", same)),
			lately), Wait, "this may be a false alarm"},
		{"disk/older nor with data", doubting, both(both(short, answers), lately), Wait,
			"this may be a false alarm"},
		{"disk/older a promise is not on the disk", blank, func(s *State) { s.Founding.Forgot = true }, ArchiveData,
			"took part in creating the cluster"},
		{"found/plan-knows-me-not a life that this agent has not drawn gets no seat", blank, func(s *State) {
			s.Plan.Founders = s.Plan.Founders[1:]
		}, ArchiveData, "preparing to join it"},
		{"found/plan-knows-me-not a life that this agent has drawn goes on", blank, func(s *State) {
			s.Plan.Founders, s.Disk.Watched = s.Plan.Founders[1:], true
			s.WitnessAnswers = []WitnessAnswer{{Board: "b", MemberHosts: []MemberHost{{Member: "77", Board: "a", Life: "a0"}}}}
		}, Wait, "waiting for the cluster to respond"},
		{"re-flashed not while another board lately showed the same ID", blank, func(s *State) {
			s.Cluster, s.Twins = list("a", "b", "c"), map[string]time.Time{"a": t0}
			s.Plan = plan()
			s.Self.Life, s.Disk.Watched = "a2", true
		}, Wait, "That member is not being removed yet"},
		{"found/agreed after a restart the founders are asked", blank, nil, Wait, "Asking the other initial members"},
		{"found/agreed when they have not seen it", blank,
			witnessed(WitnessAnswer{Board: "b"}, WitnessAnswer{Board: "c"}), Start, ""},
		{"found/agreed one of two has not answered", blank, witnessed(WitnessAnswer{Board: "b"}), Wait,
			"Asking the other initial members"},
		{"found/agreed a minute without an answer", blank, func(s *State) { s.Inquiring = t0.Add(-time.Minute) }, Start,
			""},
		{"found/agreed a minute is not enough where a witness is required", blank,
			func(s *State) { s.Want.WitnessRequired, s.Inquiring = true, t0.Add(-time.Minute) }, Hold,
			"Asking the other initial members"},
		{"found/agreed a quorum may not have listed it as started yet", blank, unstarted, Wait,
			"Asking the other initial members"},
		{"found/agreed a quorum answers, and all who live", blank, both(unstarted,
			witnessed(WitnessAnswer{Board: "b"}, WitnessAnswer{Board: "c"})), Start, ""},
		{"found/agreed in the life that this agent has drawn", blank, func(s *State) { s.Disk.Watched = true }, Start,
			""},
	}
}

// unstarted lets a quorum answer that lists no member as started.
func unstarted(s *State) {
	s.Cluster = list("a", "b", "c")
	for i := range s.Cluster.Members {
		s.Cluster.Members[i].Started = false
	}
}

func both(a, b func(*State)) func(*State) { return func(s *State) { a(s); b(s) } }

func TestWhoIsAskedWhatItRemembers(t *testing.T) {
	s := doubting()
	s.Peers = append(s.Peers, with(peer("e", 5), func(p *Peer) { p.Alive = false }))
	if got := Unasked(s); !slices.Equal(got, []string{"b", "c", "d"}) {
		t.Errorf("asked %v, want the living boards", got)
	}
	s.WitnessAnswers = []WitnessAnswer{{Board: "c"}}
	if got := Unasked(s); !slices.Equal(got, []string{"b", "d"}) {
		t.Errorf("asked %v, want those that have not answered", got)
	}
	many := s
	many.Peers = nil
	for i := range 50 {
		many.Peers = append(many.Peers, peer(string(rune('e'+i)), byte(i)))
	}
	many.Peers = append(many.Peers, *s.peer("c"))
	if got := Unasked(many); len(got) > maxAsked {
		t.Errorf("asks %d boards of a large fleet", len(got))
	}
	many.Inquiring = many.Now.Add(-discoveryWait)
	for i := range many.Peers {
		many.Peers[i].Since = many.Inquiring
	}
	if many.Peers[49].Since = many.Now; allHeard(many) {
		t.Error("a board that has just appeared gets no time, because others before it do not answer")
	}
	for len(Unasked(many)) > 0 {
		many.WitnessAnswers = append(many.WitnessAnswers, WitnessAnswer{Board: Unasked(many)[0]})
	}
	if len(many.WitnessAnswers) != len(many.Peers) {
		t.Errorf("%d of %d living boards are asked; any other may be the only witness", len(many.WitnessAnswers),
			len(many.Peers))
	}
	for name, edit := range map[string]func(*State){
		"this agent has run the member":   func(s *State) { s.Disk.Watched = true },
		"no address to be answered at":    func(s *State) { s.Self.PeerURL = "" },
		"a disk of other hardware":        func(s *State) { s.Disk.Hardware = MatchOther },
		"nothing here and no plan either": func(s *State) { s.Disk.State, s.Plan = DiskEmpty, nil },
	} {
		s := doubting()
		if edit(&s); len(Unasked(s)) > 0 {
			t.Errorf("%s: asks all the same", name)
		}
	}
}

// TestLogPosition says when a disk is behind what was shown of its member.
func TestLogPosition(t *testing.T) {
	for _, tt := range []struct {
		shown, disk LogPosition
		behind      bool
	}{
		{LogPosition{5, 200}, LogPosition{5, 200}, false}, {LogPosition{5, 200}, LogPosition{5, 300}, false},
		{LogPosition{5, 200}, LogPosition{6, 200}, false},
		{LogPosition{5, 200}, LogPosition{5, 199}, true}, {LogPosition{6, 200}, LogPosition{5, 200}, true},
		{LogPosition{5, 200}, LogPosition{7, 100}, true},
		{LogPosition{5, 200}, LogPosition{}, true}, {LogPosition{}, LogPosition{5, 200}, false},
		{LogPosition{}, LogPosition{}, false},
	} {
		if got := tt.shown.Beyond(tt.disk); got != tt.behind {
			t.Errorf("%v beyond %v: %v", tt.shown, tt.disk, got)
		}
	}
	if got := (LogPosition{5, 200}).Max(LogPosition{6, 100}); got != (LogPosition{6, 200}) {
		t.Errorf("the further of two: %v", got)
	}
}

// TestInquiring counts the wait for the others from the moment at which they could be asked.
func TestInquiring(t *testing.T) {
	s := doubting()
	o := s.Observation
	first := Fold(State{}, o)
	o.Now = o.Now.Add(time.Minute)
	if later := Fold(first, o); !first.Inquiring.Equal(t0) || !later.Inquiring.Equal(t0) {
		t.Errorf("since %v, then %v, want %v", first.Inquiring, later.Inquiring, t0)
	}
	o.Disk.Watched = true
	if done := Fold(first, o); !done.Inquiring.IsZero() {
		t.Error("an agent that has run the member still asks")
	}
}

// TestOffer shows a seat only until its member has been seen: an older image of the board's
// disk must not take it a second time.
func TestOffer(t *testing.T) {
	s := learning()
	s.Seat = Seat{Member: "99", Board: "d", Life: "d1"}
	if got := Offer(s); got != s.Seat {
		t.Errorf("shows %v before anybody took it", got)
	}
	s.Learning.Match = 7
	if got := Offer(s); got != (Seat{}) {
		t.Errorf("still shows %v while its learner follows the log", got)
	}
	s.Learning.Member = "98"
	if got := Offer(s); got != s.Seat {
		t.Errorf("shows %v because another member follows", got)
	}
}

// TestOlderAlone tells the owner of a single voter what is lost.
func TestOlderAlone(t *testing.T) {
	s := single()
	if w := onlyVoterOutdatedWarning(s); w != nil {
		t.Errorf("warns without a word of others: %v", w)
	}
	s.WitnessAnswers = []WitnessAnswer{remembers("b", LogPosition{5, 500})}
	if w := onlyVoterOutdatedWarning(s); len(w) != 1 ||
		!strings.Contains(w[0].Text(), "b saw its raft log reach entry 500") ||
		!strings.Contains(w[0].Text(), "No other board has the data") {
		t.Errorf("says %v", w)
	}
	if w := onlyVoterOutdatedWarning(doubting()); w != nil {
		t.Errorf("warns of a member whose data others hold: %v", w)
	}
}

// TestHintNamesWhomToSwitchOn also where this board knows nobody by name.
func TestHintNamesWhomToSwitchOn(t *testing.T) {
	alone := single()
	alone.Peers, alone.Inquiring = nil, t0
	for want, s := range map[string]State{"power on b and c;": doubting(), "power on the other boards;": alone} {
		if a := Decide(s); a.Hint.String() != "" {
			t.Errorf("%s: hint %q, while the others may be starting too", a.Row, a.Hint.String())
		}
		s.Inquiring = s.Now.Add(-10 * time.Second)
		if a := Decide(s); !strings.Contains(a.Hint.String(), want) {
			t.Errorf("%s: hint %q, want %q", a.Row, a.Hint.String(), want)
		}
	}
}
