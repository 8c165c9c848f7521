package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap/founding"
)

// trialPlan is that of a blank board t that has restored a snapshot of the fleet's cluster.
func trialPlan(gone ...string) *founding.Plan {
	s := empty()
	s.Request, s.From, s.Gone = RequestRecover, "0001-162", gone
	s.Disk.Intent = Decide(s).Intent
	return new(RestoredPlan(s, founding.Founder{Board: "t", Life: "t1", Name: "t", PeerURL: "https://10.0.0.9:2380"},
		"trial", 2, []string{planID()}))
}

// meets shows board t at work in the plan's cluster since an hour, and further boards that stand by there.
func meets(p *founding.Plan, standbys ...string) edit {
	return func(s *State) {
		s.Founding.Rival, s.Peers = p, slices.Clone(s.Peers)
		for i, id := range append([]string{"t"}, standbys...) {
			other := with(peer(id, 9), func(o *Peer) { o.Plan, o.Since = p.Digest(), t0.Add(-time.Hour) })
			if i == 0 {
				holding(clusterID(p))(&other)
				other.Keys = KeysSome
			}
			s.Peers = append(s.Peers, other)
		}
		s.Other = Cluster{AsOf: t0, ID: clusterID(p), Members: planMembers(p)}
	}
}

// firstBack is a voter that has started before all other boards, and standbyBack such a standby.
func firstBack() State {
	s := stopped()
	s.Peers = nil
	return s
}

func standbyBack() State {
	s := empty()
	s.Plan, s.Self.ID, s.Self.Name, s.Here = plan(), "d", "d", t0.Add(-time.Minute)
	return s
}

func back(board string) edit {
	return func(s *State) {
		s.Peers = append(slices.Clone(s.Peers), with(peer(board, board[0]-'a'+1), func(p *Peer) {
			holding(planID())(p)
			p.Role, p.Healthy = "none", false
		}))
	}
}

func backBlank(board string) edit { return edits(back(board), replaced(board)) }

func sawBothWork(s *State) { s.Disk.Contested = "77 " + clusterID(s.Founding.Rival) }

func justBooted(s *State) { s.Here = t0.Add(-8 * time.Second) }

// TestSuccessor: a voter or a standby goes to a later generation by itself only with evidence against its own cluster.
func TestSuccessor(t *testing.T) {
	trial := trialPlan()
	knew := new(NextPlan(lonelyVoter(), trial.Founders[0], "next"))
	older := *trial
	older.WrittenOff = nil
	passedOn := older
	passedOn.Token = founding.RecoveryToken(older.Token)
	seatsMoved := func(s *State) {
		for _, board := range []string{"b", "c"} {
			s.MemberHosts = append(s.MemberHosts,
				MemberHost{Member: memberID(board), Board: board, Life: board + "1", Removed: true},
				MemberHost{Member: board + "0", Board: "after " + board, Life: "1"})
		}
		if s.Disk.State == DiskMember {
			s.Disk.Members = append(list("a").Members, Member{ID: "b0"}, Member{ID: "c0"})
		}
	}
	for name, c := range map[string]struct {
		edit  edit
		gives bool
	}{
		"a trial":                           {meets(trial), false},
		"and two voters are on":             {edits(meets(trial), back("b"), back("c")), false},
		"and one voter has lost its disk":   {edits(meets(trial), backBlank("b")), false},
		"and two have":                      {edits(meets(trial), backBlank("b"), backBlank("c")), true},
		"but had lost their seats before":   {edits(meets(trial), backBlank("b"), backBlank("c"), seatsMoved), false},
		"one voter was named as gone":       {meets(trialPlan("b")), false},
		"two were":                          {meets(trialPlan("b", "c")), true},
		"a recovery that knew the voters":   {meets(knew), true},
		"one that knew only former voters":  {edits(meets(knew), seatsMoved), false},
		"one stored without its list":       {meets(&older), true},
		"one that such a version passed on": {meets(&passedOn), false},
		"the owner has to choose":           {edits(meets(knew), sawBothWork), false},
		"also beside such a plan":           {edits(meets(&older), sawBothWork), false},
		"and has chosen on two voters":      {edits(meets(knew), sawBothWork, backBlank("b"), backBlank("c")), true},
		"a fleet on other boards":           {meets(trial, "u"), true},
		"while the boards start":            {edits(meets(trial, "u"), justBooted), false},
		"that has just appeared":            {edits(meets(trial, "u"), func(s *State) { s.peer("u").Since = t0 }), false},
		"after one voter has gone to it":    {edits(meets(trial, "u"), backBlank("b"), back("c")), false},
		"that worked beside this cluster":   {edits(meets(trial, "u"), sawBothWork), false},
		"a member here has a leader": {edits(meets(knew), back("b"), func(s *State) { s.peer("b").Healthy = true }),
			false},
	} {
		for role, base := range map[string]func() State{"voter": firstBack, "standby": standbyBack} {
			s := base()
			c.edit(&s)
			a := Decide(s)
			if gives := a.Plan == s.Founding.Rival; gives != c.gives || gives != (ClusterOf(s, s.Disk, s.Plan) != planID()) {
				t.Errorf("%s, %s: %+v", name, role, a)
			}
		}
	}
}

// TestSuccessor_TheLastButOne: a voter does not end its cluster's chance of a quorum.
func TestSuccessor_TheLastButOne(t *testing.T) {
	s := firstBack()
	if edits(meets(trialPlan(), "u"), backBlank("b"))(&s); Deserted(s) {
		t.Errorf("%+v", Decide(s))
	}
}

// TestSuccessor_NoDelay: voters that return beside a trial start as if it were not there.
func TestSuccessor_NoDelay(t *testing.T) {
	s := firstBack()
	edits(meets(trialPlan()), back("b"), back("c"))(&s)
	s.Disk.Watched, s.WitnessAnswers = false, []WitnessAnswer{{Board: "b"}, {Board: "c"}, {Board: "t"}}
	if a := Decide(s); a.Do != Start {
		t.Errorf("%+v", a)
	}
}

// TestSuccessor_TheOwnerDecides: a board without a quorum names both ways out, and accepts the command for either.
func TestSuccessor_TheOwnerDecides(t *testing.T) {
	alone := leaderlessVoter()
	alone.Peers = nil
	for want, s := range map[Verb]State{Stop: alone, ArchiveData: standbyBack()} {
		meets(trialPlan())(&s)
		a := Decide(s)
		if s.Row = a.Row; a.Do != Hold || a.Row != TwoClusters || !strings.Contains(a.Hint.String(), "power on the voters") {
			t.Errorf("%+v", a)
		}
		if s.Request = RequestYield; yieldProblem(s).Text() != "" || Decide(s).Do != want {
			t.Errorf("after the request: %q, %+v", yieldProblem(s).Text(), Decide(s))
		}
	}
	meets(trialPlan())(&alone)
	alone.Gone = []string{"b", "c"}
	if why := RecoverRefusal(alone); !strings.Contains(why, "only a test restore") || Survives(alone) {
		t.Errorf("a recovery beside the trial: %q", why)
	}
	alone.peer("t").Alive = false
	if why := RecoverRefusal(alone); why != "" || !Survives(alone) {
		t.Errorf("a recovery once the trial is off: %q", why)
	}
}

// TestSuccessor_TheWayBack: a standby that has followed a trial can return once the trial is switched off.
func TestSuccessor_TheWayBack(t *testing.T) {
	s := standbyBack()
	s.Plan, s.Founding.Rival = trialPlan(), plan()
	if back("b")(&s); Decide(s).Row != PlanKnowsMeNot {
		t.Errorf("while neither cluster works: %+v", Decide(s))
	}
	s.peer("b").Healthy = true
	a := Decide(s)
	if s.Row = a.Row; a.Do != Hold || a.Row != TwoClusters || !strings.Contains(a.Hint.String(), "agent yield") {
		t.Errorf("%+v", a)
	}
	if s.Request = RequestYield; yieldProblem(s).Text() != "" || Decide(s).Plan != s.Founding.Rival {
		t.Errorf("after the request: %q, %+v", yieldProblem(s).Text(), Decide(s))
	}
}

// TestContestedIsKept: a board notes a cluster that works beside its own, once, and for its later lives too.
func TestContestedIsKept(t *testing.T) {
	trial, standby := trialPlan(), standbyBack()
	standby.Cluster = list("a", "b", "c")
	outlasted := standby
	outlasted.Cluster.AsOf = t0.Add(-10 * time.Second)
	for name, c := range map[string]struct {
		s    State
		want string
	}{
		"a voter":                         {voter(), clusterID(trial)},
		"a standby":                       {standby, clusterID(trial)},
		"a voter without a quorum":        {leaderlessVoter(), ""},
		"a standby whose quorum has gone": {outlasted, ""},
	} {
		meets(trial)(&c.s)
		r := Record{Life: c.s.Self.Life}.Noted(c.s, c.s.Disk).Noted(c.s, c.s.Disk).BeginLife("later", false)
		if r.Contested != c.want {
			t.Errorf("%s: %q, want %q", name, r.Contested, c.want)
		}
	}
}

// eachSuccessor calls f with voters and standbys that have no quorum and meet a later generation.
func eachSuccessor(f func(State)) {
	trial := trialPlan()
	dims := []dim{
		vary(meets(trial), meets(trial, "u"), meets(trialPlan("b")), meets(trialPlan("b", "c")),
			meets(new(NextPlan(lonelyVoter(), trial.Founders[0], "next")))),
		vary(same, back("b"), backBlank("b")),
		vary(same, back("c"), backBlank("c")),
		vary(same, sawBothWork),
		vary(same, justBooted),
		requests("", RequestYield),
	}
	alone := leaderlessVoter()
	alone.Peers = nil
	for _, base := range []State{firstBack(), alone, standbyBack()} {
		product(base, dims, f)
	}
}
