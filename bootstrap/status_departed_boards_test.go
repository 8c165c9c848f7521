package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// departureScene is board "a", a voter beside "b", which sees the given board "x" as well.
func departureScene(x ...Peer) State {
	var s State
	s.Now, s.Self = time.Unix(10_000, 0), Self{ID: "a", Name: "pi-a"}
	s.Disk = Disk{State: DiskMember, Cluster: "c1", Member: "1"}
	s.Cluster = Cluster{AsOf: s.Now, ID: "c1", Members: []Member{{ID: "1"}, {ID: "2"}}}
	s.Peers = []Peer{{ID: "b", Life: "lb", Name: "pi-b", Cluster: "c1", Member: "2", Alive: true, State: Restart}}
	for _, p := range x {
		p.ID, p.Name = "x", "pi-x"
		s.Peers = append(s.Peers, p)
	}
	return s
}

func TestDeparturesLearnFromMetadata(t *testing.T) {
	left := Departure{Board: "x", Number: 1, How: HasLeft, Own: true, Life: "l2", Seq: 6}
	forgotten := Departure{Board: "x", Number: 1, How: Forgotten, Life: "l2", Seq: 6}
	expelled := Departures{}.With(DepartureOf(Peer{ID: "x", Life: "l2", Seq: 6}, Expelled)).Of("x")
	back := Departure{Board: "x", Number: 2, How: Returned, Own: true, Life: "l2", Seq: 6}
	hasLeft := Peer{Alive: true, State: Leave, Role: "none", Life: "l2", Seq: 6}
	standby := func(life string, seq uint64) Peer {
		return Peer{Alive: true, State: JoinStandby, Role: "standby", Life: life, Seq: seq}
	}
	for name, c := range map[string]struct {
		known    Departure
		metadata Peer
		age      time.Duration
		want     Parting
	}{
		"its message is lost": {metadata: hasLeft, want: HasLeft},
		"a voter is still leaving": {metadata: Peer{Alive: true, State: Leave, Role: "voter", Data: true, Seq: 5},
			want: Returned},
		"a board shuts down":             {metadata: Peer{State: RestartAsked, Role: "none", Seq: 5}},
		"a standby":                      {metadata: standby("l1", 5), age: time.Hour, want: Returned},
		"the metadata lags":              {left, standby("l1", 5), time.Second, HasLeft},
		"the metadata lags after a join": {back, hasLeft, time.Second, Returned},
		"it starts and has not said":     {left, Peer{Alive: true, Life: "l2", Seq: 7}, time.Second, HasLeft},
		"it has joined again":            {left, standby("l2", 7), time.Second, Returned},
		"it has a new card":              {left, standby("l9", 1), metadataLag, Returned},
		"its own word outranks":          {left, standby("l2", 6), time.Hour, HasLeft},
		"forgotten and off":              {forgotten, Peer{State: JoinStandby, Life: "l2", Seq: 9}, time.Hour, Forgotten},
		"forgotten and restarted":        {forgotten, standby("l2", 7), time.Second, Returned},
		"forgotten and only cut off":     {forgotten, standby("l2", 6), metadataLag, Returned},
		"expelled, with a new life":      {expelled, standby("l3", 7), time.Second, Expelled},
		"expelled and let in again":      {expelled, standby("l3", 8), metadataLag, Returned},
	} {
		s := departureScene(c.metadata)
		own := Departure{Board: "a", How: Returned}
		got := Departures{}.Merge(Departures{c.known}).Learn(s, own, s.Now.Add(-c.age))
		if got.Of("x").How != c.want || len(got) > 1 {
			t.Errorf("%s: %+v, want %q", name, got, c.want)
		}
		if again := got.Learn(s, own, s.Now.Add(-c.age)); !slices.Equal(again, got) {
			t.Errorf("%s: never at rest: %+v", name, again)
		}
	}
}

func TestGoneBoardIsRememberedOverARestart(t *testing.T) {
	word := func(how Parting) Departures { return Departures{}.With(Departure{Board: "x", How: how, Name: "pi-x"}) }
	for name, c := range map[string]struct {
		gone         time.Duration
		known, heard Departures // before the board went, and after it was noted
		edit         func(*State)
		want         string
	}{
		"gone":                {gone: metadataLag, want: "pi-x gone"},
		"only a reboot":       {gone: metadataLag - time.Second},
		"it had returned":     {gone: metadataLag, known: word(Returned), want: "pi-x gone"},
		"forgotten":           {gone: metadataLag, known: word(Forgotten)},
		"forgotten elsewhere": {gone: metadataLag, heard: word(Forgotten)},
		"left unheard":        {gone: metadataLag, heard: word(HasLeft), want: "pi-x left"},
		"expelled elsewhere":  {gone: metadataLag, heard: word(Expelled), want: "pi-x left"},
		"still looking":       {gone: metadataLag, edit: func(s *State) { s.Here = s.Now }},
		"a backlog":           {gone: metadataLag, edit: func(s *State) { s.Backlog = true }},
		"no address":          {gone: metadataLag, edit: func(s *State) { s.Here = time.Time{} }},
		"no gossip":           {gone: metadataLag, edit: func(s *State) { s.Self.Trouble = "port taken" }},
		"it has a new ID":     {gone: metadataLag, edit: func(s *State) { s.Peers[0].Was = "x" }},
		"this board's old ID": {gone: metadataLag, edit: func(s *State) { s.Self.Was = []string{"x"} }},
	} {
		s, own := departureScene(Peer{State: JoinStandby, Seq: 3}), Departure{Board: "a", How: Returned}
		s.Peers[1].Since = s.Now.Add(-c.gone)
		kept := c.known.Learn(s, own, s.Now).Merge(c.heard)
		if again := kept.Learn(s, own, s.Now); !again.Equal(kept) {
			t.Errorf("%s: never at rest: %+v", name, again)
		}
		s = departureScene()
		if s.Here = s.Now.Add(-peerScanTime); c.edit != nil {
			c.edit(&s)
		}
		got := ""
		if p := peerByID(kept.Listed(s, s.Peers), "x"); p != nil {
			got = p.Name + " " + string(StandingOf(*p))
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// A power cut that kills one board restarts the other agents too, so none of them ever sees that board offline.
func TestBoardIsRememberedFromWhenItHasARole(t *testing.T) {
	own := Departure{Board: "a", How: Returned}
	for name, c := range map[string]struct {
		seen   Peer
		missed bool
	}{
		"a voter":       {Peer{Role: "voter", State: Restart}, true},
		"a standby":     {Peer{Role: "standby", State: JoinStandby}, true},
		"no role yet":   {Peer{Role: "none", State: FoundWaiting}, false},
		"a held clone":  {Peer{Role: "standby", State: Clone}, false},
		"one that left": {Peer{Role: "none", State: Leave, Seq: 1}, false},
	} {
		c.seen.Alive = true
		s := departureScene(c.seen)
		s.Peers[1].Since = s.Now
		kept := Departures{}.Learn(s, own, s.Now)
		s.Peers[1].Seq++
		if again := kept.Learn(s, own, s.Now); !again.Equal(kept) {
			t.Errorf("%s: each restart of the board would be written to all disks: %+v", name, again)
		}
		s = departureScene()
		s.Here = s.Now.Add(-peerScanTime)
		p := peerByID(kept.Listed(s, s.Peers), "x")
		if missed := p != nil && StandingOf(*p) == Gone; missed != c.missed {
			t.Errorf("%s: listed as %+v", name, p)
		}
	}
}

func TestRememberedBoardKeepsItsLatestNameAndAddress(t *testing.T) {
	own := Departure{Board: "a", How: Returned}
	s := departureScene(Peer{Alive: true, Role: "standby", State: JoinStandby, Address: "10.0.0.7"})
	kept := Departures{}.Learn(s, own, s.Now)
	s.Peers[1].Seq, s.Peers[1].Name, s.Peers[1].Address = 1, "attic", "10.0.0.3"
	if d := kept.Learn(s, own, s.Now).Of("x"); d.Name != "attic" || d.Address != "10.0.0.3" {
		t.Errorf("%+v", d)
	}
}

func TestGoneBoardsDisplaceNoForgottenOne(t *testing.T) {
	list := Departures{{Board: "x", Number: 1, How: Forgotten}}
	for i := range maxDepartures {
		list = list.Merge(Departures{{Board: fmt.Sprintf("%04d", i), How: Returned}})
	}
	if list.Of("x").How != Forgotten {
		t.Error("x would be listed as gone again")
	}
}

// Gossip metadata that is newer than the departure would count as a return.
func TestNoMetadataIsNewerThanAnExpulsion(t *testing.T) {
	p := Peer{ID: "x", Seq: 6}
	if d := DepartureOf(p, Expelled); d.Seq < p.Seq+1e6 {
		t.Errorf("%+v", d)
	}
}

func TestBoardSpeaksForItselfUnlessItHasATwin(t *testing.T) {
	s, list := departureScene(), Departures{{Board: "a", Number: 7, How: Forgotten}}
	if got := list.Learn(s, Departure{Board: "a", How: Returned}, s.Now).Of("a"); got.How != Returned || got.Number != 8 {
		t.Errorf("forgotten: %+v", got)
	}
	s.Shadow = "10.0.0.9"
	if got := list.Learn(s, Departure{Board: "a", How: Returned}, s.Now); !slices.Equal(got, list) {
		t.Errorf("beside a twin: %+v", got)
	}
}

func TestDeparturesMergeInAnyOrder(t *testing.T) {
	words := Departures{{Board: "x", Number: 1, How: HasLeft}, {Board: "x", Number: 2, How: Forgotten, Seq: 9},
		{Board: "x", Number: 2, How: Returned}, {Board: "w", Number: 1, How: Expelled, Name: "pi\x1b[2J"}, {}}
	want := Departures{{Board: "w", Number: 1, How: Expelled, Name: "pi[2J"}, words[2]}
	for i := range words {
		turned := slices.Concat(words[i:], words[:i])
		for range 2 {
			if got := (Departures{}).Merge(turned); !slices.Equal(got, want) {
				t.Errorf("%+v", got)
			}
			slices.Reverse(turned)
		}
	}
	var many Departures
	for i := range 2 * maxDepartures {
		many = append(many, Departure{Board: fmt.Sprintf("%04d", i), Number: 1, How: Forgotten})
	}
	want = want.With(want[0])
	full := want.Merge(many)
	if len(full) != maxDepartures+1 || full.Of("w") != want[0] || full.Of("x") != want[1] || !slices.Equal(full.Merge(many), full) {
		t.Errorf("%d entries, and %+v", len(full), full.Of("w"))
	}
}

func TestListedBoards(t *testing.T) {
	seated := func(s *State) {
		s.Cluster.Members = append(s.Cluster.Members, Member{ID: "3"})
		s.MemberHosts = []MemberHost{{Member: "3", Board: "x"}}
	}
	off, on := []Peer{{State: JoinStandby}}, []Peer{{State: JoinStandby, Alive: true}}
	for name, c := range map[string]struct {
		how  Parting
		seen []Peer
		edit func(*State)
		want string
	}{
		"shut down":            {"", off, nil, "pi-x gone"},
		"left":                 {HasLeft, off, nil, "pi-x left"},
		"left before my start": {HasLeft, nil, nil, "pi-x left"},
		"its name is reused":   {HasLeft, nil, func(s *State) { s.Peers[0].Name = "pi-x" }, "pi-x-x left"},
		"returned and off":     {Returned, off, nil, "pi-x gone"},
		"of a newer version":   {"sold", off, nil, "pi-x gone"},
		"forgotten":            {Forgotten, off, nil, ""},
		"forgotten and on":     {Forgotten, on, nil, "pi-x well"},
		"ejected":              {Ejected, off, seated, "pi-x left"},
		"ejected and down": {Ejected, off,
			func(s *State) { seated(s); s.Unseen = map[string]time.Time{"3": s.Now} }, "pi-x gone"},
		"ejected and just back": {Ejected, off,
			func(s *State) { seated(s); s.Heard = map[string]Absence{"3": {Unseen: s.Now}} }, "pi-x gone"},
		"ejected, no quorum": {Ejected, nil, func(s *State) { seated(s); s.Cluster.AsOf = time.Time{} }, "pi-x gone"},
	} {
		s := departureScene(c.seen...)
		if c.edit != nil {
			c.edit(&s)
		}
		got, before := "", slices.Clone(s.Peers)
		if p := peerByID(Departures{{Board: "x", How: c.how, Name: "pi-x"}}.Listed(s, s.Peers), "x"); p != nil {
			got = p.Name + " " + string(StandingOf(*p))
		}
		if got != c.want || !slices.Equal(s.Peers, before) {
			t.Errorf("%s: %q, want %q; peers %+v", name, got, c.want, s.Peers)
		}
		if down := (Departures{{Board: "x", How: c.how}}).EjectedDown(s); (down != nil) != (name == "ejected and down") {
			t.Errorf("%s: %+v", name, down)
		}
	}
}

// A forgotten board may have promised in a founding, or hold data.
func TestForgottenBoardStillCountsInDecisions(t *testing.T) {
	s := departureScene(Peer{Data: true})
	s.Peers = Departures{{Board: "x", How: Forgotten}}.FlagLeft(s, s.Peers)
	if _, behind := Followers(s, nil); !s.Peers[1].Left || Founders(s.Observation) != 3 || len(behind) != 1 {
		t.Errorf("%+v", s.Peers)
	}
}

func TestForgetRefusal(t *testing.T) {
	third := func(s *State) { s.Cluster.Members = append(s.Cluster.Members, Member{ID: "3", Learner: true}) }
	for name, c := range map[string]struct {
		board string
		edit  func(*State)
		want  string
	}{
		"gone":        {"x", func(*State) {}, ""},
		"this board":  {"a", func(*State) {}, "is the board that received this command"},
		"on":          {"b", func(*State) {}, "pi-b is on"},
		"a backlog":   {"x", func(s *State) { s.Backlog = true }, "may be on"},
		"just booted": {"x", func(s *State) { s.Self.PeerURL, s.Here = "https://a", s.Now }, "may be on"},
		"no quorum":   {"x", func(s *State) { s.Cluster = Cluster{} }, "cannot check whether"},
		"an old list": {"x", func(s *State) { s.Cluster.AsOf = s.Now.Add(-2 * time.Second) }, "cannot check whether"},
		"a seat": {"x", func(s *State) { third(s); s.MemberHosts = []MemberHost{{Member: "3", Board: "x"}} },
			"member remove 3"},
		"an offered seat": {"x", func(s *State) { third(s); s.Peers[0].Seat = Seat{Member: "3", Life: "lx"} },
			"pi-x is still a cluster member; wait"},
		"somebody's seat": {"x", third, "may still be a cluster member"},
	} {
		s := departureScene(Peer{Life: "lx"})
		c.edit(&s)
		got := ForgetProblem(s, Departure{Board: c.board}, s.Now.Add(-time.Second)).Text()
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// A moved card gossips under its new machine's ID until `agent claim`. The board then lives on under the card's ID,
// and shows the other one as its former ID only until its next start.
func TestIDOfAHeldCloneIsNotRemembered(t *testing.T) {
	s := departureScene(Peer{State: Clone, Seq: 3})
	s.Peers[1].Since = s.Now.Add(-metadataLag)
	if kept := (Departures{}).Learn(s, Departure{Board: "a", How: Returned}, s.Now); len(kept) > 0 {
		t.Errorf("it would be gone for ever: %+v", kept)
	}
}

// The boards that have met a moved card before its claim keep that ID in their gossip.
func TestIDThatAClaimHasEndedIsNotListed(t *testing.T) {
	for name, c := range map[string]struct {
		x      Peer
		listed bool
	}{
		"its board is on under the card's ID": {Peer{State: Clone, Address: "10.0.0.2"}, false},
		"this board was the clone":            {Peer{State: Clone, Address: "10.0.0.1"}, false},
		"the clone was switched off":          {Peer{State: Clone, Address: "10.0.0.3"}, true},
		"another board got a dead one's IP":   {Peer{State: JoinStandby, Address: "10.0.0.2"}, true},
	} {
		s := departureScene(c.x)
		s.Self.Address, s.Peers[0].Address = "10.0.0.1", "10.0.0.2"
		if got := peerByID(Departures{}.Listed(s, s.Peers), "x") != nil; got != c.listed {
			t.Errorf("%s: listed is %v, want %v", name, got, c.listed)
		}
	}
}
