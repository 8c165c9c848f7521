package bootstrap

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"
)

// at is a second of the clock that these tests advance.
func at(seconds int) time.Time { return t0.Add(time.Duration(seconds) * time.Second) }

// then folds one state after the other, each a second later and differing from
// the base by its edits, and gives the last.
func then(base State, edits ...edit) State {
	s := State{}
	for i, e := range edits {
		next := base
		next.Now, next.Cluster.AsOf = at(i), at(i)
		if base.Cluster.AsOf.IsZero() {
			next.Cluster.AsOf = time.Time{}
		}
		e(&next)
		s = Fold(s, next.Observation)
	}
	return s
}

func TestFoldKeepsTime(t *testing.T) {
	rivaled := func(s *State) { s.Peers = append(slices.Clone(s.Peers), with(peer("e", 5), holding("77"))) }
	away := func(s *State) { s.Self.PeerURL = "https://10.0.0.9:2380" }
	nowhere := func(s *State) { s.Self.PeerURL = "" }
	lost := func(s *State) { s.Etcd.Quorum = QuorumLost }
	shadow := func(address string) edit { return func(s *State) { s.Shadow = address } }
	promised := func(ballot string, own bool) edit {
		return func(s *State) { s.Founding.Promised, s.Founding.Own = ballot, own }
	}
	came := func(s *State) { s.Peers = append(slices.Clone(s.Peers), peer("e", 5)) }
	went := func(s *State) { s.forget("d") }
	dies := func(s *State) {
		s.Peers = slices.Clone(s.Peers)
		s.peer("b").Alive = false
	}
	wiped := func(s *State) {
		s.Peers = slices.Clone(s.Peers)
		s.peer("b").Life = "b2"
	}
	for _, tt := range []struct {
		name  string
		edits []edit
		field func(State) time.Time
		want  time.Time // zero: none
	}{
		{"here from the first look", []edit{same, same}, here, at(0)},
		{"here from the first address", []edit{nowhere, same, same}, here, at(1)},
		{"not here without an address", []edit{same, nowhere}, here, time.Time{}},
		{"here starts over where it moved to", []edit{same, away, away}, here, at(1)},
		{"here starts over when it is back", []edit{same, away, same}, here, at(2)},
		{"settled while nothing changes", []edit{same, same}, settled, at(0)},
		{"settled starts over when a board comes", []edit{same, same, came, came}, settled, at(2)},
		{"settled starts over when a board dies", []edit{same, dies, dies}, settled, at(1)},
		{"settled starts over when a board is not known any more", []edit{same, same, went}, settled, at(2)},
		{"settled starts over with another life", []edit{same, wiped}, settled, at(1)},
		{"leaderless since the leader was lost", []edit{same, lost, lost}, leaderlessSince, at(1)},
		{"not leaderless with a leader", []edit{lost, same}, leaderlessSince, time.Time{}},
		{"not leaderless while it is not known", []edit{lost, func(s *State) { s.Etcd.Quorum = QuorumUnknown }},
			leaderlessSince, time.Time{}},
		{"not leaderless while etcd does not run", []edit{lost, func(s *State) { lost(s); s.Etcd.Proc = ProcBackoff }},
			leaderlessSince, time.Time{}},
		{"shadowed by one address", []edit{same, shadow("10.0.0.7"), shadow("10.0.0.7")}, shadowedSince, at(1)},
		{"shadowed starts over at another address", []edit{shadow("10.0.0.7"), shadow("10.0.0.8")}, shadowedSince,
			at(1)},
		{"not shadowed any more", []edit{shadow("10.0.0.7"), same}, shadowedSince, time.Time{}},
		{"rivaled since the other cluster is seen at work", []edit{same, rivaled, rivaled}, twoClustersSince, at(1)},
		{"not rivaled when it is gone", []edit{rivaled, same}, twoClustersSince, time.Time{}},
		{"rivaled starts over when it is back", []edit{rivaled, same, rivaled}, twoClustersSince, at(2)},
		{"bound to another's ballot", []edit{promised("1@b", false), promised("1@b", false)}, bound, at(0)},
		{"bound starts over with a higher ballot", []edit{promised("1@b", false), promised("2@b", false)}, bound,
			at(1)},
		{"not bound to its own ballot", []edit{promised("1@b", false), promised("2@a", true)}, bound, time.Time{}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := tt.field(then(voter(), tt.edits...)); !got.Equal(tt.want) {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}

func here(s State) time.Time             { return s.Here }
func settled(s State) time.Time          { return s.Settled }
func leaderlessSince(s State) time.Time  { return s.Leaderless }
func shadowedSince(s State) time.Time    { return s.Shadowed }
func twoClustersSince(s State) time.Time { return s.Rivaled }
func bound(s State) time.Time            { return s.Bound }

// silence lets voter b be seen by nobody.
func silence(s *State) {
	s.Peers = slices.Clone(s.Peers)
	s.peer("b").Alive = false
	s.Etcd.Progress = slices.Clone(s.Etcd.Progress)
	s.progress("b").Active = false
}

func TestFoldCountsTheUnseenOnlyWhileItLooks(t *testing.T) {
	b := memberID("b")
	unheard := func(s *State) { silence(s); s.peer("b").Alive = true }
	hidden := func(s *State) { silence(s); s.progress("b").Active = true }
	for _, tt := range []struct {
		name  string
		edits []edit
		want  map[string]time.Time
	}{
		{"nobody", []edit{same, same}, nil},
		{"since neither raft nor gossip shows it", []edit{same, silence, silence}, map[string]time.Time{b: at(1)}},
		{"not while gossip shows it", []edit{silence, unheard}, nil},
		{"not while raft shows it", []edit{silence, hidden}, nil},
		{"over again when it was seen for a moment", []edit{silence, same, silence}, map[string]time.Time{b: at(2)}},
		{"not beside a follower", []edit{silence, func(s *State) { silence(s); s.Etcd.Leader = false }}, nil},
		{"goes on when leadership is back", []edit{silence, unled(silence), silence}, map[string]time.Time{b: at(0)}},
		{"goes on when raft's word is back", []edit{silence, func(s *State) { silence(s); s.Etcd.Progress = nil },
			silence}, map[string]time.Time{b: at(0)}},
		{"over again when its board was seen while another led", []edit{silence, unled(same), silence},
			map[string]time.Time{b: at(2)}},
		{"from where the leader before says", []edit{unled(says(b, 7)), unled(silence), silence},
			map[string]time.Time{b: at(0).Add(-7 * time.Minute)}},
		{"no later than the leader before says, at each update", []edit{unled(says(b, 7)), unled(says(b, 7)), silence},
			map[string]time.Time{b: at(0).Add(-7 * time.Minute)}},
		{"not what one says whose etcd has no leader",
			[]edit{unled(func(s *State) { says(b, 7)(s); s.peer("c").Healthy = false }), silence},
			map[string]time.Time{b: at(1)}},
		{"not what one of another cluster says",
			[]edit{unled(func(s *State) { says(b, 7)(s); s.peer("c").Cluster = "77" }), silence},
			map[string]time.Time{b: at(1)}},
		{"not what one says that is gone", []edit{unled(func(s *State) { says(b, 7)(s); s.peer("c").Alive = false }),
			silence}, map[string]time.Time{b: at(1)}},
		{"not what the leader before said of one that raft shows", []edit{unled(says(b, 7)), hidden, silence},
			map[string]time.Time{b: at(2)}},
		{"a leader goes by what it sees itself", []edit{silence, func(s *State) { silence(s); says(b, 7)(s) }},
			map[string]time.Time{b: at(0)}},
		{"not what makes no sense", []edit{unled(says(b, -7)), unled(says(b, 1<<40)), silence},
			map[string]time.Time{b: at(2)}},
		{"not a board whose ID two boards show",
			[]edit{silence, func(s *State) {
				silence(s)
				s.peer("b").Alive, s.peer("b").Member, s.peer("b").Doubled = true, "", true
			}}, nil},
		{"not before there is a list", []edit{func(s *State) { silence(s); s.Cluster = Cluster{} }}, nil},
		{"not who is not listed", []edit{silence,
			func(s *State) { silence(s); s.Cluster.Members = list("a").Members }}, nil},
		{"the metadata of another member is no sign",
			[]edit{func(s *State) { silence(s); s.peer("b").Alive, s.peer("b").Member = true, "98" }},
			map[string]time.Time{b: at(0)}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := then(voter(), tt.edits...).Unseen
			if !maps.EqualFunc(got, tt.want, time.Time.Equal) {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}

// TestFoldForgetsWhenTheAgentStarts: an agent that was not there does not count
// the time that it did not look.
func TestFoldForgetsWhenTheAgentStarts(t *testing.T) {
	s := voter()
	silence(&s)
	s.Now = at(1000)
	got := Fold(State{}, s.Observation)
	if at := got.Unseen[memberID("b")]; !at.Equal(s.Now) || len(got.Moves) != 0 {
		t.Errorf("unseen since %v, moves %v: want since now, and none", at, got.Moves)
	}
}

func TestFoldFollowsTheLearner(t *testing.T) {
	match := func(n uint64) edit {
		return func(s *State) {
			s.Etcd.Progress = slices.Clone(s.Etcd.Progress)
			s.progress("d").Match = n
		}
	}
	another := func(s *State) {
		s.Cluster.Members = slices.Clone(s.Cluster.Members)
		s.member("d").ID = "98"
	}
	for _, tt := range []struct {
		name  string
		edits []edit
		want  Learning
	}{
		{"since it is listed", []edit{match(0), match(0)}, Learning{Member: "99", Match: 0, Since: at(0)}},
		{"comes further", []edit{match(5), match(9), match(9)}, Learning{Member: "99", Match: 9, Since: at(1)}},
		{"does not come further", []edit{match(9), match(9), match(9)},
			Learning{Member: "99", Match: 9, Since: at(0)}},
		{"falls back", []edit{match(9), match(5)}, Learning{Member: "99", Match: 9, Since: at(0)}},
		{"another one", []edit{match(9), another}, Learning{Member: "98", Match: 0, Since: at(1)}},
		{"none any more", []edit{match(9), func(s *State) { s.Cluster.Members = list("a", "b", "c").Members }},
			Learning{}},
		{"over again after leadership was lost", []edit{match(9), func(s *State) { s.Etcd.Leader = false }, match(9)},
			Learning{Member: "99", Match: 9, Since: at(2)}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := then(learning(), tt.edits...).Learning
			if got.Member != tt.want.Member || got.Match != tt.want.Match || !got.Since.Equal(tt.want.Since) {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

// TestFoldRemembersMovesForAMinute: a board that flaps at each look for an hour
// leaves no more than a minute of them.
func TestFoldRemembersMovesForAMinute(t *testing.T) {
	s, most := State{}, 0
	for i := range 3600 {
		o := voter().Observation
		o.Now = at(i)
		o.peer("b").Alive = i%2 == 0
		s = Fold(s, o)
		most = max(most, len(s.Moves))
		for _, m := range s.Moves {
			if o.Now.Sub(m.At) >= churnWindow || m.Board != "b" {
				t.Fatalf("at %d s a move of %s at %v is remembered", i, m.Board, m.At)
			}
		}
	}
	if most != 60 {
		t.Errorf("at most %d moves were remembered, want the 60 of a minute", most)
	}
	quiet := voter().Observation
	quiet.Now, quiet.peer("b").Alive = at(3600+60), false
	if s = Fold(s, quiet); len(s.Moves) != 0 {
		t.Errorf("%d moves are remembered after a quiet minute", len(s.Moves))
	}
}

// TestFoldLeavesThePastAlone: the state before is somebody else's and stays.
func TestFoldLeavesThePastAlone(t *testing.T) {
	prev := then(voter(), silence, silence)
	unseen, moves := maps.Clone(prev.Unseen), slices.Clone(prev.Moves)
	o := voter().Observation
	o.Now = at(9)
	Fold(prev, o)
	if !maps.Equal(prev.Unseen, unseen) || !slices.Equal(prev.Moves, moves) {
		t.Error("Fold wrote to the state before")
	}
	tried := map[string]Try{"d": {At: at(0), Times: 1}}
	State{Now: at(1), Tried: tried}.Note(Action{Do: Remove, Board: "e"})
	if len(tried) != 1 {
		t.Error("Note wrote to the state before")
	}
}

// TestFoldFindsAStrayAfterAWhile: one that moves is elsewhere for some seconds too.
func TestFoldFindsAStrayAfterAWhile(t *testing.T) {
	facts := voter().Observation
	facts.peer("c").PeerURL = "https://10.0.0.8:2380"
	s := State{}
	for _, step := range []struct {
		after time.Duration
		edit  func(*Observation)
		want  string
	}{
		{0, func(*Observation) {}, ""},
		{9 * time.Second, func(*Observation) {}, ""},
		{10 * time.Second, func(*Observation) {}, memberID("c")},
		{11 * time.Second, func(o *Observation) { o.peer("c").Healthy = false }, ""},
		{12 * time.Second, func(o *Observation) { o.peer("c").Healthy = true }, ""},
		{22 * time.Second, func(*Observation) {}, memberID("c")},
		{23 * time.Second, func(o *Observation) { o.Etcd.Quorum = QuorumLost }, ""},
	} {
		step.edit(&facts)
		facts.Now = t0.Add(step.after)
		if s = Fold(s, facts); Mislisted(s) != step.want {
			t.Errorf("after %v: %q is listed elsewhere, want %q", step.after, Mislisted(s), step.want)
		}
	}
}

func TestNoteKeepsSinceWhileTheRowStays(t *testing.T) {
	s := State{Now: t0}.Note(Action{Do: Start, Row: FoundAgreed})
	s.Now = t0.Add(time.Second)
	s = s.Note(Action{Do: Wait, Row: FoundAgreed})
	if !s.Since.Equal(t0) || s.StartedAs != FoundAgreed {
		t.Errorf("since %v started as %q", s.Since, s.StartedAs)
	}
	if s = s.Note(Action{Do: Propose, Row: FoundAgreeing}); !s.Since.Equal(s.Now) || !s.Proposed.Equal(s.Now) {
		t.Errorf("since %v proposed %v", s.Since, s.Proposed)
	}
}

// TestNoteStartedAsAfterAMove: the row under which etcd was started stays until
// the move is over, and no child means no such row.
func TestNoteStartedAsAfterAMove(t *testing.T) {
	for _, tt := range []struct {
		started, why, want Row
	}{
		{Moved, Moved, Moved},
		{MovedAll, MovedAll, MovedAll},
		{Moved, Restart, Restart},
		{MovedAll, Restart, Restart},
		{Moved, LostQuorum, Moved},
		{FoundAgreed, Restart, FoundAgreed},
		{JoinSeated, SeatAdd, JoinSeated},
	} {
		s := voter()
		s.StartedAs = tt.started
		if got := s.Note(Action{Do: Wait, Row: tt.why}).StartedAs; got != tt.want {
			t.Errorf("started as %s, decided %s: now %q, want %q", tt.started, tt.why, got, tt.want)
		}
	}
	s := voter()
	s.StartedAs = Moved
	for proc, want := range map[ProcState]Row{ProcStopped: "", ProcStarting: Moved, ProcRunning: Moved,
		ProcBackoff: Moved, ProcUnknown: Moved} {
		o := s.Observation
		o.Etcd.Proc = proc
		if got := Fold(s, o).StartedAs; got != want {
			t.Errorf("child %v: started as %q, want %q", proc, got, want)
		}
	}
}

// TestNoteTriedSendsTheNextSeatElsewhere: who gave up a seat as a learner is the
// last to be tried again.
func TestNoteTriedSendsTheNextSeatElsewhere(t *testing.T) {
	s := learning()
	s.Learning.Since = s.Now.Add(-stallLog)
	a := Decide(s)
	if a.Do != Remove || a.Row != SeatStalled || a.Board != "d" {
		t.Fatalf("got %+v, want the stalled learner of d removed", a)
	}
	s = s.Note(a)
	if s.Tried["d"] != (Try{Member: a.Target, At: s.Now, Times: 1}) {
		t.Fatalf("tried %v", s.Tried)
	}
	// It is decided again and again until the quorum has done it.
	s.Now = s.Now.Add(recheckInterval)
	if s = s.Note(a); s.Tried["d"] != (Try{Member: a.Target, At: s.Now, Times: 1}) {
		t.Errorf("one seat in vain counts as %+v", s.Tried["d"])
	}
	another := a
	another.Target = "another"
	if twice := s.Note(another).Tried["d"]; twice.Times != 2 {
		t.Errorf("two seats in vain count as %+v", twice)
	}
	free := voter()
	free.Tried = s.Tried
	free.Peers = append(free.Peers, standbyPeer("e", 5), standbyPeer("f", 6))
	profiled(5)(&free)
	if a := Decide(Fold(free, free.Observation)); a.Do != Add || a.Board != "e" {
		t.Errorf("got %s %s, want a seat for e", a.Do, a.Board)
	}
	s.MemberHosts = append(s.MemberHosts, MemberHost{Member: "99", Board: "d", Life: "d1"})
	if s := s.Note(Action{Do: Promote, Target: "99"}); len(s.Tried) != 0 {
		t.Errorf("a board that became a voter still counts as one that could not: %+v", s.Tried)
	}
	if s := voter().Note(Action{Do: Remove, Row: Leave}); len(s.Tried) != 0 {
		t.Errorf("a removal without a board counts as tried: %v", s.Tried)
	}
}

func TestLearnAndForget(t *testing.T) {
	b, c := MemberHost{Member: "22", Board: "b", Life: "b1"}, MemberHost{Member: "33", Board: "c", Life: "c1"}
	shown := with(peer("b", 2), func(p *Peer) { p.Data, p.Member, p.Role = true, "22", "voter" })
	at := func(term, index uint64) Peer { return with(shown, func(p *Peer) { p.Log = LogPosition{term, index} }) }
	further := func(term, index uint64) MemberHost { o := b; o.Log = LogPosition{term, index}; return o }
	for _, tt := range []struct {
		name  string
		known []MemberHost
		peer  Peer
		want  []MemberHost
		news  bool
		grown bool
	}{
		{"new", []MemberHost{c}, shown, []MemberHost{c, b}, true, false},
		{"one that is stopped", []MemberHost{c}, with(shown, func(p *Peer) { p.Role = "none" }), []MemberHost{c}, false, false},
		{"known", []MemberHost{b, c}, shown, []MemberHost{b, c}, false, false},
		{"another life", []MemberHost{b, c}, with(shown, func(p *Peer) { p.Life = "b2" }),
			[]MemberHost{{Member: "22", Board: "b", Life: "b2"}, c}, true, false},
		{"another board", []MemberHost{b}, with(shown, func(p *Peer) { p.ID = "d" }),
			[]MemberHost{{Member: "22", Board: "d", Life: "b1"}}, true, false},
		{"a dead board says nothing", []MemberHost{c}, with(shown, func(p *Peer) { p.Alive = false }), []MemberHost{c}, false,
			false},
		{"no data, no owner", []MemberHost{c}, with(shown, func(p *Peer) { p.Data = false }), []MemberHost{c}, false, false},
		{"no member, no owner", []MemberHost{c}, with(shown, func(p *Peer) { p.Member = "" }), []MemberHost{c}, false, false},
		{"no life, no owner", []MemberHost{c}, with(shown, func(p *Peer) { p.Life = "" }), []MemberHost{c}, false, false},
		{"who is silent stays known", []MemberHost{b, c}, peer("d", 4), []MemberHost{b, c}, false, false},
		{"a log that grows", []MemberHost{b, c}, at(3, 50), []MemberHost{further(3, 50), c}, false, true},
		{"a later term", []MemberHost{further(3, 50), c}, at(4, 50), []MemberHost{further(4, 50), c}, false, true},
		{"a log that is shorter by now", []MemberHost{further(3, 50), c}, at(3, 40), []MemberHost{further(3, 50), c}, false,
			false},
		{"a shorter log in a later term", []MemberHost{further(3, 50), c}, at(4, 40), []MemberHost{further(4, 50), c}, false,
			true},
		{"a member that shows no log", []MemberHost{further(3, 50), c}, shown, []MemberHost{further(3, 50), c}, false, false},
	} {
		before := slices.Clone(tt.known)
		got, news, grown := learnHosts(tt.known, []Peer{tt.peer})
		if !slices.Equal(got, tt.want) || news != tt.news || grown != tt.grown {
			t.Errorf("%s: got %v %v %v, want %v %v %v", tt.name, got, news, grown, tt.want, tt.news, tt.grown)
		}
		if !slices.Equal(tt.known, before) {
			t.Errorf("%s: Learn wrote to what it was given", tt.name)
		}
		if again, news, grown := learnHosts(got, []Peer{tt.peer}); news || grown || !slices.Equal(again, got) {
			t.Errorf("%s: the same metadata is news twice", tt.name)
		}
	}
	known := []MemberHost{b, c}
	got, fewer := forgetHosts(known, []Member{{ID: "33"}, {ID: "44"}}, nil)
	if !slices.Equal(got, []MemberHost{c}) || !fewer || !slices.Equal(known, []MemberHost{b, c}) {
		t.Errorf("got %v %v, and what was known is %v", got, fewer, known)
	}
	if got, fewer := forgetHosts(known, []Member{{ID: "22"}, {ID: "33"}}, nil); !slices.Equal(got, known) || fewer {
		t.Errorf("got %v %v, want all kept", got, fewer)
	}
}

// TestForgetKeepsThePlansMembers: an image of a founder's card from before the founding asks for its member, which the
// quorum may have removed since.
func TestForgetKeepsThePlansMembers(t *testing.T) {
	p := plan()
	first := planMembers(p)[0]
	known := []MemberHost{{Member: first.ID, Board: "a", Life: "a1"}, {Member: "22", Board: "x", Life: "x1"}}
	got, changed := forgetHosts(known, []Member{{ID: "33"}}, p)
	if len(got) != 1 || got[0].Member != first.ID || !got[0].Removed || !changed {
		t.Fatalf("%+v, changed %v", got, changed)
	}
	if r := Remember(got, nil, "a"); len(r.MemberHosts) != 1 {
		t.Errorf("its board is not told: %+v", r)
	}
	if r := Remember(got, nil, "b"); r.Others != 0 {
		t.Errorf("a removed member counts as one: %+v", r)
	}
	if again, changed := forgetHosts(got, []Member{{ID: "33"}}, p); changed || len(again) != 1 {
		t.Errorf("%+v, changed %v the second time", again, changed)
	}
}

// TestStatesFromTheField decides for states that boards were in: the output of `agent explain --dump`, with what is
// right for it. A new file in testdata is a new case.
func TestStatesFromTheField(t *testing.T) {
	files, err := filepath.Glob("testdata/*.json")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var c struct {
				Do    Verb
				Row   Row
				State State
			}
			// A field that was renamed would else be missing without a word.
			d := json.NewDecoder(bytes.NewReader(text))
			d.DisallowUnknownFields()
			if err := d.Decode(&c); err != nil {
				t.Fatal(err)
			}
			if a := Decide(c.State); a.Do != c.Do || a.Row != c.Row {
				t.Errorf("got %s %s %q, want %s %s", a.Do, a.Row, a.Why, c.Do, c.Row)
			}
		})
	}
}

// TestStateSurvivesJSON: what a board dumps decides as the board did.
func TestStateSurvivesJSON(t *testing.T) {
	s := voter()
	gone(&s)
	s.Shut = map[Port]time.Time{{"b", 2380, LossLarge}: t0}
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	var back State
	if err := json.Unmarshal(text, &back); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(back.Shut, s.Shut) || !reflect.DeepEqual(Decide(back), Decide(s)) {
		t.Errorf("%+v, want %+v", Decide(back), Decide(s))
	}
}
