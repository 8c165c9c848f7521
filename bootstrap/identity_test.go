package bootstrap

import (
	"strings"
	"testing"
	"time"
)

// cloned is a board whose data was made on other hardware, while nobody who has it answers.
func cloned() State {
	s := stopped()
	s.Disk.Hardware = MatchOther
	return s
}

func identityRows() []row {
	request := func(s *State) { s.Request = RequestClaim }
	return []row{
		{"clone claimed on request", cloned, request, Claim, "assigning the data"},
		{"clone that cannot be told, claimed on request", stopped,
			func(s *State) { request(s); s.Disk.Hardware = MatchUnknown }, Claim, "assigning the data"},
		{"clone of nobody knows whom, claimed on request", stopped,
			func(s *State) { request(s); s.Disk.Signature = MatchUnknown }, Claim, "assigning the data"},
		{"clone claimed before there was time to look", cloned,
			func(s *State) { request(s); s.Here = t0.Add(-time.Second) }, Wait, "Within a minute, Muster will"},
		{"clone claimed while its ID lives", cloned,
			func(s *State) { request(s); s.Peers = append(s.Peers, peer("a", 7)) }, Hold, "copied or moved"},
		{"clone claimed while its member lives", cloned, func(s *State) {
			request(s)
			s.peer("d").Member = memberID("a")
		},
			Hold, "copied or moved"},
		{"clone or not, other boards are looked for", stopped, func(s *State) { s.Disk.Hardware = MatchLikely }, Wait,
			"checking that no other running board"},
		{"clone or not, another board shows the ID", stopped,
			func(s *State) { s.Disk.Hardware, s.Shadow = MatchLikely, "10.0.0.7" }, Wait,
			"another running board at 10.0.0.7"},
		{"twin of its member under another board ID", stopped, func(s *State) { s.peer("d").Member = memberID("a") },
			Hold, "d at 10.0.0.4 is running the same etcd member as this board"},
		{"found/plan-knows-me-not all that held the data gave it up", emptied,
			func(s *State) { s.Here = t0.Add(-peerScanTime) }, Hold,
			"no longer has data on any known board. The data was lost or moved to the archive on a, b, c"},
		{"found/plan-knows-me-not one that may hold the data is off", emptied,
			func(s *State) { s.peer("c").Alive = false }, Wait, "(it has no etcd data). It is waiting for the cluster"},
		{"found/plan-knows-me-not a board that came later may hold it", emptied,
			func(s *State) { s.MemberHosts = []MemberHost{{Member: "99", Board: "e", Life: "e1"}} }, Wait,
			"(it has no etcd data). It is waiting for the cluster"},
		{"found/plan-knows-me-not all have other IDs now", emptied, func(s *State) {
			s.Self.ID, s.Self.Was, s.Here = "x", []string{"a"}, t0.Add(-peerScanTime)
			s.Peers = []Peer{with(peer("y", 2), func(p *Peer) { p.Was = "b" }), with(peer("z", 3),
				func(p *Peer) { p.Was = "c" })}
		}, Hold, "was lost or moved to the archive on a, y, z"},
		{"idle/no-address whose disk it is can wait", stopped,
			func(s *State) { s.Disk.Hardware, s.Self.PeerURL = MatchLikely, "" }, Wait, "no IP address"},
	}
}

// TestRowCloneNamesBothWaysOut checks that the owner is shown the command that saves the data, but only where the board
// would accept it.
func TestRowCloneNamesBothWaysOut(t *testing.T) {
	for name, c := range map[string]struct {
		edit  func(*State)
		claim bool
	}{
		"copied or moved":      {func(*State) {}, true},
		"of nobody knows whom": {func(s *State) { s.Disk.Hardware, s.Disk.Signature = MatchSame, MatchUnknown }, true},
		"its ID lives":         {func(s *State) { s.Peers = append(s.Peers, peer("a", 7)) }, false},
		"of another board":     {func(s *State) { s.Disk.Hardware, s.Disk.Signature = MatchSame, MatchOther }, false},
		"of another life": {func(s *State) {
			s.Disk.Hardware, s.Disk.Signature, s.Disk.OtherLife = MatchSame, MatchOther, true
		}, true},
		"the data is gone":      {func(s *State) { s.Disk.State = DiskEmpty }, false},
		"made elsewhere, other": {func(s *State) { s.Disk.Signature = MatchOther }, false},
	} {
		s := cloned()
		c.edit(&s)
		a := Decide(s)
		if a.Row != Clone || a.Do != Hold || !strings.Contains(a.Hint.String(), "`agent yield`") ||
			strings.Contains(a.Hint.String(), "`agent claim`") != c.claim {
			t.Errorf("%s: %s %s, hint %q, want `agent claim` in it: %v", name, a.Do, a.Row, a.Hint.String(), c.claim)
		}
	}
}

// TestClaimRefusal says when a request to claim is accepted, and what refuses it.
func TestClaimRefusal(t *testing.T) {
	for _, tt := range []struct {
		name string
		edit func(*State)
		want string // part of the refusal; "": taken
	}{
		{"a card that was moved", func(*State) {}, ""},
		{"nobody else is seen", func(s *State) { s.Peers = nil }, ""},
		{"its ID was seen before, and is gone",
			func(s *State) { s.Peers = append(s.Peers, with(peer("a", 7), func(p *Peer) { p.Alive = false })) }, ""},
		{"its ID lives", func(s *State) { s.Peers = append(s.Peers, peer("a", 7)) },
			"a at 10.0.0.7 is running with the board ID"},
		{"its ID is seen where this board gossips under it", func(s *State) { s.Shadow = "10.0.0.7" },
			"at 10.0.0.7 is using the board ID"},
		{"its ID was seen a moment ago, and the secret is being changed", func(s *State) {
			s.Secret.Epoch, s.Parted = Epoch{Secret: formerSecret, Next: rotation1}, s.Now.Add(-time.Second)
		}, "may still be running with a different secret"},
		{"its member lives", func(s *State) { s.peer("d").Member = memberID("a") },
			"d at 10.0.0.4 is running the member"},
		{"its member was removed", func(s *State) { s.Cluster = list("b", "c") }, "no longer in the cluster"},
		{"its member is listed", func(s *State) { s.Cluster = list("a", "b", "c") }, ""},
		{"already belongs to it", func(s *State) { s.Disk.Hardware = MatchSame }, "already belongs to it"},
		{"no data", func(s *State) { s.Disk.State = DiskEmpty }, "no data"},
		{"no data, and stuck for lack of hardware to compare",
			func(s *State) { s.Disk.State, s.Disk.Hardware = DiskEmpty, MatchUnknown }, ""},
		{"another board's data directory", func(s *State) { s.Disk.Signature = MatchOther }, "comes from another " +
			"board"},
		{"a disk that cannot be read", func(s *State) { s.Disk.State = DiskUnknown }, "cannot be read"},
		{"being archived", func(s *State) { s.Disk.Intent.Do = IntentArchive }, "being moved to the archive"},
		{"no address", func(s *State) { s.Self.PeerURL = "" }, "no IP address"},
	} {
		s := cloned()
		tt.edit(&s)
		if got := ClaimRefusal(s); tt.want == "" && got != "" || !strings.Contains(got, tt.want) {
			t.Errorf("%s: refused with %q, want %q", tt.name, got, tt.want)
		}
	}
}

// TestWeakHardwareIsRecognised follows a board that has nothing strong to be told by and another network address
// since its last boot.
func TestWeakHardwareIsRecognised(t *testing.T) {
	at := func(s State, after time.Duration, edit func(*Observation)) State {
		o := stopped().Observation
		o.Now, o.Disk.Hardware = t0.Add(after), MatchLikely
		if edit != nil {
			edit(&o)
		}
		return Fold(s, o)
	}
	shadow := func(o *Observation) { o.Shadow = "10.0.0.7" }
	want := func(s State, what string, m Match) {
		t.Helper()
		if s.Disk.Hardware != m {
			t.Errorf("%s: %v, want %v", what, s.Disk.Hardware, m)
		}
	}
	s := at(State{}, 0, nil)
	want(s, "just started", MatchLikely)
	want(at(s, discoveryWait, nil), "its original may still boot", MatchLikely)
	want(at(s, discoveryWait, func(o *Observation) { o.Disk.Changes = 1 }), "its address has changed before", MatchSame)
	want(at(s, firstChangeWait, nil), "nobody else has its ID", MatchSame)
	want(at(s, time.Hour, func(o *Observation) { o.Self.PeerURL = "" }), "it has no address, and sees nobody",
		MatchLikely)

	s = at(s, time.Second, shadow)
	want(s, "its ID is seen elsewhere", MatchLikely)
	changing := func(o *Observation) { o.Secret.Epoch = Epoch{Secret: formerSecret, Next: rotation1} }
	unheard := at(s, 10*time.Second, changing)
	want(unheard, "the other one may use a secret that is not understood here", MatchLikely)
	want(at(unheard, 10*time.Second+cloneAfter, changing), "and is not seen for longer", MatchSame)
	want(at(s, 10*time.Second, nil), "that was its own past address", MatchSame)
	s = at(s, time.Second+cloneAfter, shadow)
	want(s, "another board lives with its ID", MatchOther)
	// It does not see the original before the others have answered to its new ID.
	if !StillLooks(s) {
		t.Error("a request to claim is judged before it has looked for others under its new ID")
	}
	// From now on it gossips under another ID, and sees the original as any other board.
	s = at(s, 20*time.Second, func(o *Observation) { o.Peers = append(o.Peers, peer("a", 7)) })
	want(s, "and goes on living", MatchOther)
	s = at(s, time.Minute, nil)
	want(s, "the original is off for a moment", MatchOther)
	s = at(s, time.Minute, func(o *Observation) { o.Disk.Hardware = MatchSame })
	want(at(s, time.Hour, nil), "it has taken an ID of its own, and booted again", MatchSame)
}

// TestOverloadedBoardRefusesRequestsThatRestOnWhoIsOn, but not for ever: a stolen board can make up boards that never
// answer, and must not escape being expelled that way.
func TestOverloadedBoardRefusesRequestsThatRestOnWhoIsOn(t *testing.T) {
	for _, c := range []struct {
		backlog bool
		here    time.Duration
		refused bool
	}{{false, 10 * time.Second, false}, {true, 10 * time.Second, true}, {true, time.Minute, false}} {
		var s State
		s.Now = time.Unix(1e9, 0)
		s.Backlog, s.Here = c.backlog, s.Now.Add(-c.here)
		if why := BacklogProblem(s).Text(); (why != "") != c.refused {
			t.Errorf("%+v: %q", c, why)
		}
	}
}

// emptied is a founder that gave its data up, as all others did.
func emptied() State {
	s := empty()
	s.Plan, s.Self.Life = plan(), "a2"
	s.Peers = []Peer{with(peer("b", 2), func(p *Peer) { p.Life = "b2" }), with(peer("c", 3),
		func(p *Peer) { p.Life = "c2" })}
	return s
}

// TestNobodyWaitsForBoardsThatDoNotExist looks at whom a board names after others gave their data, or their ID, up.
func TestNobodyWaitsForBoardsThatDoNotExist(t *testing.T) {
	lost := func(f func(*State)) State {
		s := voter()
		s.Etcd.Quorum, s.Leaderless, s.Cluster = QuorumLost, t0.Add(-time.Minute), Cluster{}
		s.Peers = []Peer{with(peer("b", 2), func(p *Peer) { p.Life = "b2" }), with(peer("c", 3),
			func(p *Peer) { p.Life = "c2" })}
		f(&s)
		return s
	}
	waiting := empty()
	waiting.Peers = Present([]Peer{with(peer("b", 2), func(p *Peer) { p.Was = "x" }),
		with(peer("x", 2), func(p *Peer) { p.Alive = false }), with(peer("c", 3), func(p *Peer) { p.Alive = false })})
	off := emptied()
	off.peer("c").Alive = false
	for name, c := range map[string]struct {
		s     State
		row   Row
		waits string
		hint  string
	}{
		"a board that has another ID now": {waiting, FoundWaiting, "c", ""},
		"one founder gave its data up":    {off, PlanKnowsMeNot, "c", "power on the boards that have the cluster's data"},
		"most voters came back with other data": {lost(func(*State) {}), LostQuorum, "the owner",
			"archived data is in the `archive`"},
		"one did, the other is off": {lost(func(s *State) { s.peer("c").Alive, s.peer("c").Life = false, "c1" }),
			LostQuorum, "c", "power on the other voters"},
		"two boards show one ID": {lost(func(s *State) { s.Twins = map[string]time.Time{"b": t0} }),
			LostQuorum, "b", "`agent status` on each affected board to see why"},
	} {
		a := Decide(c.s)
		if a.Row != c.row || strings.Join(a.WaitsFor, " ") != c.waits || !strings.Contains(a.Hint.String(), c.hint) {
			t.Errorf("%s: %s waits for %q, hint %q, want %s, %q and %q", name, a.Row, a.WaitsFor, a.Hint.String(), c.row,
				c.waits, c.hint)
		}
	}
}

// original is a voter whose etcd does not run, beside a copy of its card that has its member.
func original() State {
	s := voter()
	s.Etcd = Etcd{Proc: ProcStopped}
	s.Shadow, s.Shadowed, s.Here = "10.0.0.7", t0, t0.Add(-time.Minute)
	s.ShadowSays = Peer{ID: "a", Member: memberID("a"), Changes: 1}
	return s
}

// runningCopy is that copy.
func runningCopy() State {
	s := voter()
	s.Disk.Changes, s.Shadow, s.Shadowed = 1, "10.0.0.7", t0
	s.ShadowSays = Peer{ID: "a", Member: memberID("a"), Original: true}
	return s
}
