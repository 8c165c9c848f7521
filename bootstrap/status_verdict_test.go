package bootstrap

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// seenFrom returns a healthy fleet of the voters a, b and c and the standbys d and e, as the leader a or as e sees it.
func seenFrom(board string) State {
	s := voter()
	s.Row = Restart
	s.Peers = append(s.Peers, with(peer("e", 5), func(p *Peer) { p.Role = "standby" }))
	if board == "e" {
		s.Self.ID, s.Self.Name, s.Self.Life, s.Row = "e", "e", "e1", JoinStandby
		s.Disk, s.Etcd = Disk{State: DiskEmpty, Watched: true}, Etcd{Proc: ProcStopped}
		s.Peers = append([]Peer{with(peer("a", 1), holding(planID()))}, s.Peers[:3]...)
	}
	for i := range s.Peers {
		p := &s.Peers[i]
		p.ClientURL, p.GossipPort = strings.Replace(p.PeerURL, "2380", "2379", 1), 7946
		p.State = map[string]Row{"voter": Restart, "standby": JoinStandby}[p.Role]
	}
	return s
}

// held folds a situation twice, a minute apart. A quorum that answered before still does.
func held(s State) State {
	s = Fold(s, s.Observation)
	o := s.Observation
	if o.Now = o.Now.Add(time.Minute); o.Cluster.AsOf.Equal(s.Now) {
		o.Cluster.AsOf = o.Now
	}
	return Fold(s, o)
}

// answering is a roll call of a, b and c.
func answering(answers ...Answer) RollCall {
	call := RollCall{Asked: true}
	for i, m := range list("a", "b", "c").Members {
		call.Members = append(call.Members, Reply{m, []string{"a", "b", "c"}[i], answers[i]})
	}
	return call
}

// notWell lists the verdicts of all boards that are not well.
func notWell(s State, a Assessment) string {
	standings := map[string]Standing{s.Self.ID: Well}
	for _, p := range s.Peers {
		standings[p.ID] = StandingOf(p)
	}
	var all []string
	for _, id := range slices.Sorted(maps.Keys(standings)) {
		if v := a.Verdict(id, standings[id]); v.Standing != Well {
			all = append(all, strings.TrimSpace(fmt.Sprint(id, " ", v.Standing, " ", v.Trouble)))
		}
	}
	return strings.Join(all, "; ")
}

func blocking(number int, loss Loss, boards ...string) edit {
	return func(s *State) {
		for _, b := range boards {
			s.Blocked = append(s.Blocked, Port{b, number, loss})
		}
	}
}

func TestVotersAndStandbysAgree(t *testing.T) {
	well := answering(AnswersWell, AnswersWell, AnswersWell)
	unheard := func(s *State) {
		if s.Etcd.Leader {
			s.progress("b").Active = false
		} else {
			s.peer("a").Missed = Missed{memberID("b"), 1, true}
		}
	}
	for _, tt := range []struct {
		name    string
		edit    edit
		call    RollCall
		boards  string
		mayFail int
		down    []string
	}{
		{"all is well", same, well, "", 1, nil},
		{"the peer port", blocking(2380, LossAll, "b"), well, "b wrong TCP 2380 blocked", 0, []string{"b"}},
		{"the peer port, without a roll call", blocking(2380, LossAll, "b"), RollCall{}, "b wrong TCP 2380 blocked", 0,
			[]string{"b"}},
		{"the client port", blocking(2379, LossAll, "b"), answering(AnswersWell, NoAnswer, AnswersWell),
			"b wrong TCP 2379 blocked", 0, []string{"b"}},
		{"the MTU", blocking(2380, LossLarge, "b"), well, "b wrong large packets lost", 0, []string{"b"}},
		{"gossip's datagrams", blocking(7946, LossUDP, "b"), well, "b wrong UDP 7946 blocked", 1, nil},
		{"the metadata lags behind a dead etcd", same, answering(AnswersWell, NoAnswer, AnswersWell),
			"b busy etcd does not answer", 0, []string{"b"}},
		{"a member without a leader", same, answering(AnswersWell, AnswersNoLeader, AnswersWell),
			"b busy has no leader", 0, []string{"b"}},
		{"its replies get lost", unheard, well, "b wrong not heard by the leader", 0, []string{"b"}},
		{"a board is off", absent("b"), answering(AnswersWell, NoAnswer, AnswersWell), "b gone", 0, []string{"b"}},
		{"only gossip misses two", func(s *State) { s.peer("b").Alive, s.peer("c").Alive = false, false }, well,
			"b gone; c gone", 1, nil},
	} {
		for _, from := range []string{"a", "e"} {
			s := seenFrom(from)
			tt.edit(&s)
			s = held(s)
			a := Assess(s, tt.call)
			n, known := a.Margin.MayFail()
			if got := notWell(s, a); got != tt.boards || !known || n != tt.mayFail ||
				!slices.Equal(a.Margin.Down, tt.down) || a.Margin.Halted() || a.Outage.Cause != "" {
				t.Errorf("%s, from %s: %q, %+v, %+v", tt.name, from, got, a.Margin, a.Outage)
			}
			for _, b := range []string{"a", "b", "c"} {
				if a.Healthy(memberID(b)) == slices.Contains(tt.down, b) {
					t.Errorf("%s, from %s: %s healthy: %t", tt.name, from, b, a.Healthy(memberID(b)))
				}
			}
		}
	}
}

// The members are asked a moment after the quorum, and the leader may restart in between.
func TestAQuorumThatHasJustAnsweredIsNotDown(t *testing.T) {
	for name, tt := range map[string]struct {
		edit         edit
		call         RollCall
		down, unsure []string
	}{
		"two are slow":       {same, answering(AnswersWell, NoAnswer, NoAnswer), nil, []string{"b", "c"}},
		"an election begins": {same, answering(NoAnswer, AnswersNoLeader, AnswersNoLeader), nil, []string{"a", "b", "c"}},
		"one is off":         {absent("b"), answering(AnswersWell, NoAnswer, NoAnswer), []string{"b"}, []string{"c"}},
	} {
		for _, from := range []string{"a", "e"} {
			s := seenFrom(from)
			tt.edit(&s)
			a := Assess(held(s), tt.call)
			if _, known := a.Margin.MayFail(); known || !slices.Equal(a.Margin.Down, tt.down) ||
				!slices.Equal(a.Margin.Unsure, tt.unsure) || a.Outage.Cause != "" || a.Healthy(memberID("c")) {
				t.Errorf("%s, from %s: %+v, %+v", name, from, a.Margin, a.Outage)
			}
		}
	}
}

func TestABoardFindsItsOwnNetworkFault(t *testing.T) {
	for _, tt := range []struct {
		name, from string
		edit       edit
		boards     string
		mayFail    int
	}{
		{"it is told", "a", func(s *State) { s.Unreached = []Port{{Board: "b", Number: 2380}} },
			"a wrong TCP 2380 blocked", 0},
		{"not by a board that is gone", "a",
			func(s *State) { s.Unreached, s.peer("d").Alive = []Port{{Board: "d", Number: 2380}}, false }, "d gone", 1},
		{"a voter reaches nobody", "a", blocking(2380, LossAll, "b", "c"), "a wrong cannot reach TCP 2380", 0},
		{"a standby reaches nobody", "e", blocking(2380, LossAll, "a", "b", "c"), "e wrong cannot reach TCP 2380", 1},
		{"it reaches one", "e", blocking(2380, LossAll, "b", "c"),
			"b wrong TCP 2380 blocked; c wrong TCP 2380 blocked", 0},
		{"most datagrams get lost", "a", blocking(7946, LossUDP, "b", "c", "d"), "a wrong UDP 7946 blocked", 1},
	} {
		s := seenFrom(tt.from)
		tt.edit(&s)
		s = held(s)
		a := Assess(s, RollCall{})
		if n, _ := a.Margin.MayFail(); notWell(s, a) != tt.boards || n != tt.mayFail || a.Margin.Halted() {
			t.Errorf("%s: %q, %+v", tt.name, notWell(s, a), a.Margin)
		}
	}
}

func TestOthersLearnOfAFaultOnTheOutgoingSide(t *testing.T) {
	for _, tt := range []struct {
		name, faulty, other string
		edit                edit
		boards              string
		mayFail             int
	}{
		{"a voter's peer port", "a", "e", blocking(2380, LossAll, "b", "c"), "a wrong cannot reach TCP 2380", 0},
		{"a voter's client port", "a", "e", blocking(2379, LossAll, "b", "c"), "a wrong cannot reach TCP 2379", 1},
		{"a standby's MTU", "e", "a", blocking(2380, LossLarge, "a", "b", "c"), "e wrong large packets lost", 1},
	} {
		faulty, other := seenFrom(tt.faulty), seenFrom(tt.other)
		tt.edit(&faulty)
		if early := Admissions(Fold(faulty, faulty.Observation)); len(early) > 0 {
			t.Errorf("%s: at once: %v", tt.name, early)
		}
		faulty = held(faulty)
		other.Admitted = Admissions(faulty)[tt.other]
		for _, s := range []State{faulty, held(other)} {
			a := Assess(s, RollCall{})
			if n, _ := a.Margin.MayFail(); notWell(s, a) != tt.boards || n != tt.mayFail {
				t.Errorf("%s, from %s: %q, %+v", tt.name, s.Self.ID, notWell(s, a), a.Margin)
			}
		}
	}
	s := seenFrom("a")
	blocking(2380, LossAll, "b")(&s)
	if got := Admissions(held(s)); len(got) > 0 {
		t.Errorf("another board's firewall is admitted: %v", got)
	}
}

func TestUnreachableNamesOnlyTheBoardAtFault(t *testing.T) {
	for _, tt := range []struct {
		name, from string
		edit       edit
		want       []Port
	}{
		{"one port", "a", blocking(2380, LossAll, "b"), []Port{{"b", 2380, LossAll}}},
		{"this board reaches nobody", "a", blocking(2380, LossAll, "b", "c"), nil},
		{"both boards notice lost datagrams", "a", blocking(7946, LossUDP, "b"), nil},
		{"a standby", "e", blocking(2380, LossAll, "b"), nil},
	} {
		s := seenFrom(tt.from)
		tt.edit(&s)
		if early := Unreachable(Fold(s, s.Observation)); len(early) > 0 {
			t.Errorf("%s: at once: %v", tt.name, early)
		}
		if got := slices.Concat(slices.Collect(maps.Values(Unreachable(held(s))))...); !slices.Equal(got, tt.want) {
			t.Errorf("%s: %v", tt.name, got)
		}
	}
}

func TestTheBoardOfAnUnhealthyMemberIsNeverWell(t *testing.T) {
	edits := []edit{same, absent("b"), blocking(2380, LossAll, "b"), blocking(2379, LossAll, "b", "c"),
		blocking(2380, LossLarge, "b", "c"), func(s *State) { s.peer("c").Alarms = AlarmSpace },
		func(s *State) {
			p := s.peer("b")
			p.Life, p.Member, p.Role, p.State = "new", "", "standby", JoinStandby
		}}
	for _, from := range []string{"a", "e"} {
		for i, e := range edits {
			for answer := NoAnswer; answer <= AnswersWell; answer++ {
				s := seenFrom(from)
				e(&s)
				a := Assess(held(s), answering(AnswersWell, answer, AnswersWell))
				for _, b := range []string{"a", "b", "c"} {
					if !a.Healthy(memberID(b)) && a.Verdict(b, Well).Standing == Well {
						t.Errorf("from %s, edit %d, answer %d: %s is well and not healthy", from, i, answer, b)
					}
				}
			}
		}
	}
}

func TestOutage(t *testing.T) {
	lost := func(s *State) {
		followed(s)
		if s.Cluster.AsOf = t0.Add(-time.Hour); s.Etcd.Proc == ProcRunning {
			s.Etcd.Quorum = QuorumLost
		}
		for i := range s.Peers {
			s.Peers[i].Healthy = false
		}
	}
	wiped := func(s *State, board string) { *s.peer(board) = with(peer(board, 9), func(p *Peer) { p.Life = "new" }) }
	const stopped = "No quorum: writes have stopped"
	// Two voters that are not seen may be a quorum behind a broken switch.
	here := func(until string) string {
		return stopped + " on this board until " + until +
			". If the unreachable voters are running, they may still be accepting writes"
	}
	for _, tt := range []struct {
		name  string
		edit  edit
		cause Cause
		text  string
	}{
		{"two are off", func(s *State) { lost(s); absent("b", "c")(s) }, CauseVoters,
			here("b or c is back")},
		{"two have not come back from a power cut", func(s *State) { lost(s); s.forget("b"); s.forget("c") },
			CauseVoters, here("b or c is back")},
		{"a seat has moved since the founding", func(s *State) {
			lost(s)
			absent("b", "c", "d")(s)
			s.Cluster.Members = append(list("a", "b").Members, Member{ID: "99", Name: "d"})
		}, CauseVoters, here("b or d is back")},
		{"one is off, and one has lost its data", func(s *State) { lost(s); givenUp(s); absent("b")(s); wiped(s, "c") },
			CauseVoters, stopped + " until b is back"},
		{"two have lost their data", func(s *State) { lost(s); wiped(s, "b"); wiped(s, "c") }, CauseData,
			stopped + " and will not resume on their own, because the data was lost on b and c"},
		{"all are on", func(s *State) { lost(s); givenUp(s) }, CauseLeader,
			stopped + ", because the online voters cannot elect a leader"},
		{"the others have a leader", func(s *State) { lost(s); s.peer("b").Healthy, s.peer("c").Healthy = true, true },
			CauseUnanswered, "No quorum is reachable from this board"},
		{"the first election", func(s *State) { lost(s); s.Cluster, s.peer("b").State = Cluster{}, FoundAgreed }, "", ""},
		{"this board was expelled", func(s *State) { lost(s); absent("b", "c")(s); s.Secret.Left = true }, "", ""},
		{"the quota", func(s *State) { s.peer("b").Alarms = AlarmSpace }, CauseAlarm,
			"Writes have stopped: the database has reached its quota (NOSPACE alarm)"},
		{"the fence", func(s *State) { s.Cluster.Fenced = true }, CauseAlarm,
			"Writes have stopped: this cluster is about to be replaced by another one"},
	} {
		for _, from := range []string{"a", "e"} {
			s := seenFrom(from)
			tt.edit(&s)
			s = held(s)
			asked := RollCall{Asked: true}
			if tt.cause == CauseAlarm {
				asked = answering(AnswersAlarm, AnswersAlarm, AnswersAlarm)
			}
			for _, call := range []RollCall{{}, asked} {
				a := Assess(s, call)
				halted := tt.cause != "" && tt.cause != CauseUnanswered
				if o := a.Outage; o.Cause != tt.cause || o.Text != tt.text || a.Margin.Halted() != halted {
					t.Errorf("%s, from %s, asked %t: %+v, %+v", tt.name, from, call.Asked, o, a.Margin)
				}
			}
		}
	}
}

// The members answer with an alarm before gossip or this board's own poll has brought it.
func TestAnAlarmThatOnlyTheRollCallShowsIsAnOutage(t *testing.T) {
	for _, from := range []string{"a", "e"} {
		a := Assess(held(seenFrom(from)), answering(AnswersAlarm, AnswersAlarm, AnswersWell))
		if o := a.Outage; o.Cause != CauseAlarm || o.Text != "Writes have stopped: etcd has raised an alarm" || !a.Margin.Halted() {
			t.Errorf("from %s: %+v, %+v", from, o, a.Margin)
		}
	}
}

// After a power cut, two voters wait a minute for the third before they start etcd.
func TestVotersThatAreBackAreNotAwaited(t *testing.T) {
	for _, from := range []string{"a", "e"} {
		s := seenFrom(from)
		followed(&s)
		s.Cluster.AsOf, s.Etcd = t0.Add(-time.Hour), Etcd{Proc: ProcStopped}
		for i, p := range s.Peers {
			if p.Role == "voter" {
				s.Peers[i].Role, s.Peers[i].Healthy = "none", false
			}
		}
		absent("c")(&s)
		o := Assess(held(s), RollCall{Asked: true}).Outage
		if o.Cause != CauseVoters || !strings.HasSuffix(o.Text, " until etcd has started on a and b") ||
			!strings.Contains(o.Hint.String(), "up to a minute") {
			t.Errorf("from %s: %+v", from, o)
		}
		absent("b")(&s)
		if o := Assess(held(s), RollCall{Asked: true}).Outage; !strings.Contains(o.Text, "2 of a, b and c are back") {
			t.Errorf("from %s, with one voter back: %+v", from, o)
		}
	}
}

// A voter that is cut off from raft must not announce that the cluster has stopped.
func TestACutOffVoterIsNoOutage(t *testing.T) {
	s := seenFrom("a")
	followed(&s)
	s.Etcd.Quorum = QuorumLost
	for _, call := range []RollCall{{}, answering(AnswersNoLeader, AnswersWell, AnswersWell)} {
		if a := Assess(held(s), call); a.Outage.Cause != "" || a.Margin.Halted() ||
			!slices.Equal(a.Margin.Down, []string{"a"}) {
			t.Errorf("asked %t: %+v, %+v", call.Asked, a.Outage, a.Margin)
		}
	}
}

func TestAreBack(t *testing.T) {
	for need, want := range map[int]string{1: "a, b or c is back", 2: "2 of a, b and c are back",
		3: "a, b and c are back"} {
		if got := areBack(need, []string{"a", "b", "c"}); got != want {
			t.Errorf("%d: %q", need, got)
		}
	}
}

// A board speaks for the whole cluster only if the voters that it sees rule out a quorum elsewhere.
func TestOutageMayEndAtThisBoard(t *testing.T) {
	alone := func(s *State) { s.Cluster.Members, s.Etcd.Proc = list("a").Members, ProcStopped }
	oneGoneAnd := func(state Row) edit {
		return func(s *State) {
			s.Peers = seenFrom("a").Peers[:2]
			s.Peers[0].Alive = false
			s.Peers[1].State, s.Peers[1].Role, s.Peers[1].Healthy = state, "none", false
		}
	}
	for name, tt := range map[string]struct {
		edit edit
		here bool
	}{
		"the only voter is down here": {alone, false},
		"its card is a copy":          {func(s *State) { alone(s); s.Disk.Hardware = MatchOther }, true},
		"its data is a copy":          {func(s *State) { alone(s); s.Disk.Signature = MatchOther }, true},
		"its card may be a copy":      {func(s *State) { alone(s); s.Disk.Hardware = MatchUnknown }, true},
		"its hardware is only alike":  {func(s *State) { alone(s); s.Disk.Hardware = MatchLikely }, true},
		"a third voter may have come": {func(s *State) { s.Cluster.Members = list("a", "b").Members }, true},
		"one voter is gone, and one may have started since its last update": {oneGoneAnd(Restart), true},
		"one voter is gone, and one may be a copy":                          {oneGoneAnd(Clone), true},
		"one voter is gone, and one has a twin":                             {oneGoneAnd(Twin), true},
		"one voter is gone, and one cannot start":                           {oneGoneAnd(DiskReadOnly), false},
	} {
		s := seenFrom("a")
		s.Etcd.Quorum, s.Etcd.Leader, s.Peers = QuorumLost, false, nil
		tt.edit(&s)
		a := Assess(s, RollCall{Asked: true})
		if !a.Margin.Halted() || strings.Contains(a.Outage.Text, onThisBoard) != tt.here ||
			a.Margin.Voters == 1 && strings.Contains(a.Outage.Text, "voters") {
			t.Errorf("%s: %q, %+v", name, a.Outage.Text, a.Margin)
		}
	}
}

// An expelled board takes a minute to conclude that it is locked out.
func TestOutageMentionsAnotherSecret(t *testing.T) {
	for _, cluster := range []string{"lab", "shop"} {
		s := seenFrom("e")
		s.Strangers = []Stranger{{Cluster: cluster, Address: "10.0.0.1"}}
		o := Assess(s, RollCall{Asked: true}).Outage
		if o.Cause != CauseUnanswered || strings.Contains(o.Hint.String(), "expelled") != (cluster == s.Want.Cluster) {
			t.Errorf("beside a board of %s: %+v", cluster, o)
		}
	}
}
