package bootstrap

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
)

// A board of 256 MiB is tight from 80,000 keys, and refuses from 350,000.
const fewKeys, manyKeys, tooManyKeys = 1000, 200_000, 480_000

func keyed(keys int64) edit {
	return func(s *State) { s.Etcd.Load, s.Etcd.InUse = Load{Keys: keys, Revisions: keys}, 64*keys }
}

func uncounted(s *State) { s.Etcd.Load = Load{} }

func peaked(s *State) { s.Peak.Before = needOf(Load{Keys: tooManyKeys}, 0) }

// noted has the worst voter outdone for a minute, if any is.
func noted(s *State) {
	if m, _, byWord := findBetterBoard(*s); m != nil {
		s.Outdone = Outdone{m.ID, byWord, s.Now.Add(-time.Minute)}
	}
}

// withMiB gives some boards that many MiB.
func withMiB(mib int64, boards ...string) edit {
	return func(s *State) {
		s.Peers = slices.Clone(s.Peers)
		for _, board := range boards {
			if p := s.peer(board); p != nil {
				p.MemoryMiB = mib
			} else if board == s.Self.ID {
				s.Self.Memory = mib << 20
			}
		}
	}
}

// tight fills a fleet of large boards with more keys than d holds.
func tight(s State, edits ...edit) State {
	for _, e := range append([]edit{profiled(3), settledPeers, keyed(tooManyKeys), withMiB(4096, "a", "b", "c"),
		withMiB(256, "d")}, edits...) {
		e(&s)
	}
	return s
}

func largeStandby(s *State) {
	e := standbyPeer("e", 5)
	e.MemoryMiB = 4096
	s.Peers = append(s.Peers, e)
}

func TestSeatsGoByMemory(t *testing.T) {
	free := func(s *State) { s.Cluster = list("a", "b") }
	prefer := func(s *State) { s.Want.Vote, s.peer("d").Vote = VoteRather, VoteRather }
	swapped := func(s *State) { withMiB(256, "b")(s); withMiB(4096, "d")(s) }
	synced := func(s *State) { profiled(5)(s); s.progress("d").InSync = true }
	loaded := func(l Load) edit { return func(s *State) { s.Etcd.Load = l } }
	const stays = "the cluster has a quorum"
	for name, c := range map[string]struct {
		state func() State
		edits []edit
		do    Verb
		say   string
	}{
		"a small board comes last": {voter, []edit{free, prefer, largeStandby}, Add, "Adding e"},
		"also after a flapping one": {voter, []edit{free, withMiB(256, "b"), largeStandby, flapping("e")}, Add,
			"Adding e"},
		"so does a tight one":         {voter, []edit{free, prefer, largeStandby, keyed(manyKeys)}, Add, "Adding e"},
		"little data fits anywhere":   {voter, []edit{free, largeStandby, keyed(fewKeys)}, Add, "Adding d"},
		"unknown is not small":        {voter, []edit{free, largeStandby, withMiB(0, "d")}, Add, "Adding d"},
		"the seat stays empty":        {voter, []edit{free}, Wait, "needs more standbys"},
		"not for a tight board":       {voter, []edit{free, keyed(manyKeys)}, Add, "Adding d"},
		"nor if a voter is as small":  {voter, []edit{free, withMiB(260, "b")}, Add, "Adding d"},
		"it does just after a peak":   {voter, []edit{free, keyed(manyKeys), peaked}, Wait, stays},
		"until the data has halved":   {voter, []edit{free, keyed(160_000), peaked}, Add, "Adding d"},
		"and until keys are counted":  {voter, []edit{free, uncounted}, Wait, stays},
		"a small file needs no count": {voter, []edit{free, keyed(fewKeys), uncounted}, Add, "Adding d"},
		"leases count":                {voter, []edit{free, loaded(Load{Revisions: 1, Leases: 25_000})}, Wait, stays},
		"so does the history":         {voter, []edit{free, loaded(Load{Revisions: 1_000_000})}, Wait, stays},

		"a dead voter keeps its seat": {voter, []edit{gone}, Wait, noStandby},
		"not beside a large standby": {voter, []edit{gone, largeStandby}, Remove,
			"Removing it so that a standby can replace it"},
		"nor if it is as small": {voter, []edit{gone, withMiB(256, "b")}, Remove, "without a replacement"},
		"nor among equal boards": {voter, []edit{gone, withMiB(256, "a", "b", "c")}, Remove,
			"a standby can replace it"},
		"it does while no write is refused": {voter, []edit{gone, withMiB(256, "b"), keyed(manyKeys), peaked}, Wait,
			noStandby},
		"and while its keys are not counted": {voter, []edit{gone, withMiB(256, "b"), uncounted}, Wait, noStandby},
		"a flapping voter keeps it": {voter, []edit{gone, flapping("b"),
			func(s *State) { s.Unseen[memberID("b")] = t0 }}, Wait, stays},

		"a small learner goes":   {learning, []edit{synced}, Remove, "too little memory"},
		"before it has the data": {learning, []edit{profiled(5)}, Remove, "too little memory"},
		"it waits for the count": {learning, []edit{synced, uncounted}, Wait, "Checking that it has enough memory"},
		"a tight one votes":      {learning, []edit{synced, keyed(manyKeys)}, Promote, ""},

		"a small voter is outdone": {voter, []edit{swapped, noted}, Add,
			"d will take over as a voter from b, " + forMemory},
		"whatever profiles prefer": {voter, []edit{swapped, func(s *State) {
			s.peer("b").Vote, s.peer("c").Preferences = VoteRather, "others"
		}, noted}, Add, forMemory},
		"though its metadata is full": {voter, []edit{swapped, withMiB(0, "b"), func(s *State) {
			s.MemberHosts = []MemberHost{{Member: memberID("b"), Board: "b", Life: "b1", MemoryMiB: 256}}
		}, noted}, Add, forMemory},
		"a small leader hands over": {voter, []edit{withMiB(256, "a"), withMiB(4096, "d"), noted}, Transfer, forMemory},
		"a tight voter stays":       {voter, []edit{swapped, keyed(manyKeys), noted}, Wait, stays},
		"no move to a small board":  {voter, []edit{withMiB(128, "b"), prefer, noted}, Wait, stays},
		"nor to a tight one":        {voter, []edit{prefer, keyed(manyKeys), noted}, Wait, stays},
		"unless voters are as small": {voter, []edit{prefer, keyed(manyKeys), withMiB(260, "c"), noted}, Add,
			"the profile prefers d"},
		"or one must not vote": {voter, []edit{keyed(manyKeys), func(s *State) { s.peer("b").Vote = VoteNever }, noted},
			Add, "the profile prefers d"},
		"no move back after a peak": {voter, []edit{prefer, keyed(fewKeys), peaked, noted}, Wait, stays},
		"a move back later":         {voter, []edit{prefer, keyed(fewKeys), noted}, Add, "the profile prefers d"},
		"no move to where etcd was killed": {voter, []edit{prefer, keyed(fewKeys),
			func(s *State) { s.peer("d").OutOfMemory = true }, noted}, Wait, stays},
		"the small voter is surplus": {five, []edit{swapped, func(s *State) { s.peer("c").Vote = VoteNever }}, Remove,
			"Removing voter b"},
	} {
		if a := Decide(tight(c.state(), c.edits...)); a.Do != c.do || !strings.Contains(a.Why, c.say) {
			t.Errorf("%s: %s %q, want %s …%q…", name, a.Do, a.Why, c.do, c.say)
		}
	}
}

func TestHintsNameTheSmallBoard(t *testing.T) {
	const deletion = "agent delete"
	for name, c := range map[string]struct {
		edits         []edit
		warning, says string
	}{
		"a larger standby": {[]edit{withMiB(256, "b"), largeStandby}, "memory/keys",
			"memory; add b to the boards that never vote"},
		"too few of them": {[]edit{withMiB(256, "b", "c"), largeStandby}, "memory/keys",
			"give b, c more memory. Or add 1 board with more memory"},
		"all are small":     {[]edit{withMiB(256, "a", "b", "c")}, "memory/keys", deletion},
		"a small standby":   {nil, "memory/standby", "data on d (256 MiB); add a board"},
		"and a large one":   {[]edit{largeStandby}, "", ""},
		"it must not vote":  {[]edit{func(s *State) { s.peer("d").Vote = VoteNever }}, "", ""},
		"nothing is known":  {[]edit{uncounted}, "", ""},
		"unknown memory":    {[]edit{withMiB(0, "d")}, "", ""},
		"the data is small": {[]edit{keyed(fewKeys)}, "", ""},
	} {
		s := tight(voter(), c.edits...)
		s = Fold(s, s.Observation)
		var got problem.Problem
		for _, w := range s.Warnings {
			if got.ID == "" && strings.HasPrefix(w.ID, "memory/") {
				got = w
			}
		}
		if got.ID != c.warning || !strings.Contains(got.Text(), c.says) ||
			c.says != deletion && strings.Contains(got.Text(), deletion) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// TestSmallStandbyKnows: it has no data to measure, and must not promise to replace a voter.
func TestSmallStandbyKnows(t *testing.T) {
	leader, s := tight(voter()), empty()
	s.Self, s.Plan, s.Row = Self{ID: "d", Name: "d", Memory: 256 << 20}, plan(), JoinStandby
	s.Cluster, s.Peers = leader.Cluster, leader.Peers[:2]
	if seatCandidates(s) != "d" {
		t.Fatal("d is no candidate to begin with")
	}
	s.Peers = append(slices.Clone(s.Peers), with(peer("a", 1), holding(planID())))
	s.peer("a").TooSmallMiB = Metadata(leader, Own{}).TooSmallMiB
	if got, want := smallStandbys(s), smallStandbys(leader); len(got) == 0 || !reflect.DeepEqual(got, want) ||
		seatCandidates(s) != "" {
		t.Errorf("d warns of %v, the leader of %v, and %q is a candidate", got, want, seatCandidates(s))
	}
}

// smallBoards is the leader of boards of several sizes, with data around their limits.
func smallBoards() Sweep {
	dims := []dim{
		vary(same, learningAt(Progress{Active: true, InSync: true}, false)),
		standbyBoards(),
		vary(profiled(3), profiled(5)),
		varyWhere(missed, func(s *State) { unseenFor(s, 11*time.Minute) }),
		vary(keyed(manyKeys), keyed(tooManyKeys), func(s *State) { keyed(tooManyKeys)(s); uncounted(s) },
			func(s *State) { keyed(manyKeys)(s); peaked(s) }, func(s *State) { keyed(fewKeys)(s); peaked(s) }),
	}
	for i := range 6 {
		size := func(mib int64) edit {
			return func(s *State) {
				if i == 0 {
					withMiB(mib, s.Self.ID)(s)
				} else {
					withMiB(mib, s.Peers[len(s.Peers)-i].ID)(s)
				}
			}
		}
		dims = append(dims, varyWhere(func(s State) bool { return i <= len(s.Peers) }, same, size(4096), size(256)))
	}
	each := func(f func(State)) {
		for _, conditions := range [][]voterCondition{{fine, fine}, {fine, dead}, {fine, wiped}, {fine, fine, fine}} {
			product(fleet(conditions), append(dims, vary(noted)), f)
		}
	}
	return Sweep{"the leader and boards with little memory", each, []Verb{Wait, Add, Promote, Remove, Transfer},
		[]Row{SeatAdd, SeatPromote, SeatStalled, SeatReplace, SeatSurplus, SeatBetter, Reflashed}}
}
