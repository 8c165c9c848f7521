package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap/founding"
)

// TestRecoverRefusal: the owner's word counts for what nobody else can know, and for nothing that can be seen.
func TestRecoverRefusal(t *testing.T) {
	off := func(board string) edit {
		return func(s *State) { p := s.peer(board); p.Alive, p.Since = false, t0.Add(-time.Hour) }
	}
	gone := func(boards ...string) edit { return func(s *State) { s.Gone = boards } }
	rescued := func(applied LogPosition) edit {
		return func(s *State) {
			s.Survivors, s.Ledger.Rescues = map[string]LogPosition{"a": {3, 70}}, []StoredSnapshot{rescueOn("b", 41)}
			s.Ledger.Rescues[0].Applied = applied
		}
	}
	for name, c := range map[string]struct {
		edits []edit
		want  string // "" for a request that is accepted
	}{
		"two live on with other disks":    {[]edit{replaced("b"), replaced("c")}, ""},
		"one does, the other may be back": {[]edit{replaced("b"), off("c")}, "c may have newer data"},
		"one does, the other is gone":     {[]edit{replaced("b"), off("c"), gone("c")}, ""},
		"two are gone":                    {[]edit{off("b"), off("c"), gone("b", "c")}, ""},
		"two are gone, one is named":      {[]edit{off("b"), off("c"), gone("b")}, "c may have newer data"},
		"one is declared gone, and lives": {[]edit{replaced("b"), gone("c")}, "enough for a quorum"},
		"a learner is off":                {[]edit{replaced("b"), replaced("c"), offLearner}, "d may have newer data"},
		"a learner is gone":               {[]edit{replaced("b"), replaced("c"), offLearner, gone("d")}, ""},
		"one was here a moment ago": {[]edit{replaced("b"), off("c"), gone("c"), func(s *State) {
			s.peer("c").Since = t0
		}}, "a moment ago"},
		"this board's cable is dead": {[]edit{off("b"), off("c"), func(s *State) { s.Self.Lacks = "no link" }},
			"would lack; the board is disconnected from the network, though the other boards may still be working"},
		"one answers multicast": {[]edit{off("b"), off("c"), func(s *State) {
			s.Beacons = []Beacon{{Board: "b", Name: "b", Seen: t0}}
		}}, "would lack; multicast discovery shows that b is running"},
		"two have damaged data": {[]edit{func(s *State) {
			s.peer("b").State, s.peer("b").Role, s.peer("c").State, s.peer("c").Role = Damaged, "none", Damaged, "none"
		}}, "3 of 3 voters are online and may still form a quorum, although etcd is not running on b and c"},
		"all are on": {nil, "3 of 3 voters are on"},
		"a quorum answers": {[]edit{replaced("b"), replaced("c"), func(s *State) {
			s.Etcd.Quorum = QuorumHeld
		}}, "has a quorum"},
		"a quorum has just answered": {[]edit{replaced("b"), replaced("c"), func(s *State) {
			s.Cluster = list("a", "b", "c")
			s.Cluster.AsOf = t0.Add(-4 * time.Second)
		}}, "had a quorum 4s ago; wait a moment"},
		"another member has a leader": {[]edit{replaced("b"), replaced("c"), func(s *State) {
			s.peer("b").Healthy, s.peer("b").Cluster = true, planID()
		}}, "cannot reach a quorum, but another member still had a leader"},
		"an election may be under way": {[]edit{replaced("b"), replaced("c"), func(s *State) {
			s.Leaderless = t0.Add(-time.Second)
		}}, "may still elect a leader"},
		"etcd does not run": {[]edit{replaced("b"), replaced("c"), func(s *State) {
			s.Etcd.Proc = ProcBackoff
		}}, "etcd is not running"},
		"no data here": {[]edit{func(s *State) { s.Disk = Disk{State: DiskEmpty} }},
			"no cluster data; the cluster's data is on b, c; run `agent recover --check` on b"},
		"no data here, and a holder is named as gone": {[]edit{gone("b"), func(s *State) { s.Disk = Disk{State: DiskEmpty} }},
			"the cluster's data is on c;"},
		"no data here, and all holders are named as gone": {[]edit{gone("b", "c"), func(s *State) {
			s.Disk = Disk{State: DiskEmpty}
		}}, "online or were a moment ago: b and c"},
		"a gone board was on a moment ago": {[]edit{replaced("b"), gone("c"), func(s *State) {
			s.peer("c").Alive, s.peer("c").Since = false, t0.Add(-time.Second)
		}}, "ago: c; that board may just be restarting. Wait"},
		"a learner has the data too": {[]edit{replaced("b"), replaced("c"), func(s *State) {
			s.peer("c").Data, s.peer("c").Cluster = true, planID()
		}}, "cannot tell whether it is newer"},
		"and what it has is older": {[]edit{replaced("b"), survives("c", LogPosition{2, 90})}, ""},
		"and the same":             {[]edit{replaced("b"), survives("c", LogPosition{3, 70})}, ""},
		"and it is newer": {[]edit{replaced("b"), survives("c", LogPosition{3, 71})},
			"c has newer data: its raft log ends at term/index 3/71, and this board's ends at 3/70"},
		"a board has rescued newer data": {[]edit{replaced("b"), replaced("c"), rescued(LogPosition{3, 71})},
			"(revision 41) is newer than the data on a"},
		"it has rescued no more than is here": {[]edit{replaced("b"), replaced("c"), rescued(LogPosition{3, 70})}, ""},
		"its rescue has no log position": {[]edit{replaced("b"), replaced("c"), rescued(LogPosition{})},
			"may be newer than the data on a"},
		"it has rescued newer data, and is gone": {[]edit{off("b"), gone("b"), replaced("c"), rescued(LogPosition{3, 71})},
			"power on b if it still works"},
		"it has rescued newer data, and the owner wants this one": {[]edit{replaced("b"), replaced("c"),
			rescued(LogPosition{3, 71}), func(s *State) { s.Chosen = true }}, ""},
		"nobody knows, and the owner wants this one": {[]edit{replaced("b"), replaced("c"), func(s *State) {
			s.peer("c").Data, s.peer("c").Cluster, s.Chosen = true, planID(), true
		}}, ""},
		"a later generation was made already": {[]edit{replaced("b"), replaced("c"), outlived},
			"before the cluster was last recovered"},
		"and it is newer, but the owner wants this one": {[]edit{replaced("b"), survives("c", LogPosition{3, 71}),
			func(s *State) { s.Chosen = true }}, ""},
		"the only voter, with a short log": {[]edit{func(s *State) {
			s.Disk.Members, s.Peers = list("a").Members, nil
		}}, ""},
	} {
		s := leaderlessVoter()
		for _, e := range c.edits {
			e(&s)
		}
		if got := RecoverRefusal(s); c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: refused with %q, want %q", name, got, c.want)
		}
	}
}

// offLearner lists d as a learner whose board has been off for long. This board may have missed its promotion.
func offLearner(s *State) {
	s.Disk.Members = append(s.Disk.Members, Member{ID: "99", Name: "d", Learner: true, Started: true})
	d := s.peer("d")
	d.Role, d.Member, d.Cluster = "learner", "99", planID()
	d.Alive, d.Since = false, t0.Add(-time.Hour)
}

// survives gives another board data of the cluster, and says how far it goes; that here ends with 3/70.
func survives(board string, last LogPosition) edit {
	return func(s *State) {
		replaced(board)(s)
		s.peer(board).Data, s.peer(board).Cluster = true, planID()
		s.Survivors = map[string]LogPosition{s.Self.ID: {3, 70}, board: last}
	}
}

// TestSurvives: terms restart with each generation, so the entries of another cluster's log compare with nothing.
func TestSurvives(t *testing.T) {
	for name, c := range map[string]struct {
		edit edit
		want bool
	}{
		"a voter without a leader":         {func(*State) {}, true},
		"its etcd does not run":            {func(s *State) { s.Etcd.Proc = ProcBackoff }, true},
		"there is a quorum":                {func(s *State) { s.Etcd.Quorum = QuorumHeld }, false},
		"another member knows of one":      {func(s *State) { s.Cluster = list("a", "b", "c") }, false},
		"data of another cluster":          {func(s *State) { s.Disk.Cluster = "feed" }, false},
		"data of an earlier generation":    {outlived, false},
		"the fleet's cluster is not known": {func(s *State) { s.Plan = nil }, false},
		"no data":                          {func(s *State) { s.Disk = Disk{State: DiskEmpty} }, false},
	} {
		s := leaderlessVoter()
		if c.edit(&s); Survives(s) != c.want {
			t.Errorf("%s: %v, want %v", name, !c.want, c.want)
		}
	}
}

// TestRecover_OneOfTwo: two boards that received the request at the same moment make one new cluster.
func TestRecover_OneOfTwo(t *testing.T) {
	s := lonelyVoter()
	s.Disk.Intent, s.Here = recovery(), t0.Add(-time.Hour)
	if a := Decide(s); a.Do == Pledge {
		t.Fatalf("alone: %+v", a)
	}
	s.peer("b").State = Recover
	if a := Decide(s); a.Do == Pledge {
		t.Errorf("the one with the lower ID: %+v", a)
	}
	s.Self.ID = "z"
	if a := Decide(s); a.Do != Pledge || a.Intent.Do != "" || !strings.HasPrefix(a.Why, "b is already creating") {
		t.Errorf("the other: %+v", a)
	}
}

// TestRecoverFromASnapshotRefusal: a snapshot is the last resort.
func TestRecoverFromASnapshotRefusal(t *testing.T) {
	for name, c := range map[string]struct {
		edits []edit
		want  string
	}{
		"all live on without their data": {nil, ""},
		"one is off": {[]edit{func(s *State) { s.peer("b").Alive, s.peer("b").Life = false, "b1" }},
			"b may have newer data"},
		"and is declared to be gone": {[]edit{func(s *State) {
			s.peer("b").Alive, s.peer("b").Life, s.Gone = false, "b1", []string{"b"}
		}}, ""},
		"one has its data": {[]edit{func(s *State) { s.peer("b").Data, s.peer("b").Cluster = true, planID() }},
			"b still has cluster data"},
		"a quorum answers": {[]edit{func(s *State) { s.Cluster = list("a", "b", "c") }}, "was working recently"},
		"this board has its data": {[]edit{func(s *State) { s.Disk.State = DiskMember }},
			"this board still has cluster data"},
		"no plan is known": {[]edit{func(s *State) { s.Plan = nil }}, ""},
	} {
		s := emptied()
		s.From = "0007-1234"
		for _, e := range c.edits {
			e(&s)
		}
		if got := RecoverRefusal(s); c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: refused with %q, want %q", name, got, c.want)
		}
	}
}

// TestNextPlan: it names what it was made from, and one generation more.
func TestNextPlan(t *testing.T) {
	f := founding.Founder{Board: "a", Life: "a2", Name: "a", PeerURL: "https://10.0.0.1:2380"}
	s := leaderlessVoter()
	p := NextPlan(s, f, "token")
	if !slices.Equal(p.Former, []string{s.Disk.Cluster}) || p.Generation != s.Plan.Generation+1 ||
		clusterID(&p) == s.Disk.Cluster || p.Digest() == (founding.Plan{Cluster: p.Cluster, Generation: p.Generation,
		Token: p.Token, Founders: p.Founders}).Digest() {
		t.Errorf("%+v", p)
	}
	if third := NextPlan(State{Plan: &p}, f, "other"); third.Generation != 3 ||
		!slices.Equal(third.Former, []string{s.Disk.Cluster, clusterID(&p)}) || p.Equal(third) {
		t.Errorf("the one after that: %+v", third)
	}
	s = lonelyVoter()
	s.Founding.Rival = &p
	holding(clusterID(&p))(s.peer("b"))
	s.peer("b").Healthy = true
	if s.Here = s.Now; Deserted(s) {
		t.Error("a board gives its cluster up before it can know whether the empty boards are twins of the voters")
	}
	if s.Here = s.Now.Add(-peerScanTime); !Deserted(s) {
		t.Error("a board stays with the cluster of the past")
	}
	if s.Etcd.Quorum = QuorumHeld; Deserted(s) {
		t.Error("a cluster that works gives way")
	}
	s = leaderlessVoter()
	s.Founding.Rival = &p
	s.Peers = append(s.Peers, with(peer("d", 4), holding(clusterID(&p))))
	if Deserted(s) {
		t.Error("a cluster that still can have a quorum gives way")
	}
}

// lonelyVoter is the only one of three whose data is left.
func lonelyVoter() State {
	s := leaderlessVoter()
	replaced("b")(&s)
	replaced("c")(&s)
	return s
}

func recovery() Intent { return Intent{Do: IntentRecover, Cluster: planID()} }

// TestAdoptedCluster: the plan of a cluster that was set up by hand names no founders. A board that knows nobody who
// held its data concludes nothing from that.
func TestAdoptedCluster(t *testing.T) {
	plan, other := founding.Adoption("lab", 7), plan()
	s := empty()
	s.Plan = &plan
	if a := Decide(s); a.Do != Wait || a.Row != PlanKnowsMeNot {
		t.Errorf("alone: %+v", a)
	}
	s.Founding.Rival = other
	s.Peers = []Peer{with(peer("b", 2), holding(planID())), with(peer("c", 3), holding(planID()))}
	if a := Decide(s); a.Do != Wait && a.Do != Hold {
		t.Errorf("beside another cluster: %+v", a)
	}
	s.Founding.Rival = nil
	s.Peers = []Peer{with(peer("b", 2), holding(FormatID(7)))}
	if a := Decide(s); a.Row != JoinStandby {
		t.Errorf("beside a member of it: %+v", a)
	}
}
