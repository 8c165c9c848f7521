package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
)

// restoredWithEtcdutl is a voter whose data directory, like those of the others, was replaced by etcd's own restore.
func restoredWithEtcdutl() State {
	s := doubting()
	s.Disk.Cluster, s.Disk.Member, s.Disk.Signature = "77", "78", MatchUnknown
	s.Disk.Log = LogPosition{Term: 1, Index: 3}
	s.Roster.Learn(&Observation{Cluster: list("a", "b", "c")}, planID())
	s.Disk.Members = []Member{{ID: "78", Name: s.Self.Name}}
	return s
}

// restoredOn lets other boards show data from the same restore.
func restoredOn(boards ...string) edit {
	return func(s *State) {
		for _, board := range boards {
			p := s.peer(board)
			p.State, p.Role, p.Cluster, p.Member = Clone, "none", "77", ""
		}
	}
}

func TestWhatBoardsSayAfterARestoreWithEtcdutl(t *testing.T) {
	all := restoredOn("b", "c")
	onlyVoter := func(s *State) {
		s.Roster.Members, s.Peers[0].Data, s.Peers[1].Data = s.Roster.Members[:1], false, false
	}
	noMembers := func(s *State) { s.Peers[0].Member, s.Peers[1].Member = "", "" }
	onStandby := func(s *State) {
		a := peer("a", 1)
		d := *s.peer("d")
		a.Data, a.Plan = true, d.Plan
		*s.peer("d") = a
		s.Self.ID, s.Self.Life, s.Self.Name = d.ID, d.Life, d.Name
		s.Disk = empty().Disk
		restoredOn("a")(s)
	}
	name := func(board string) string { return peer(board, 1).Name }
	three, others := someOf([]string{name("a"), name("b"), name("c")}), name("b")+" and "+name("c")
	stopped := func(boards string) string {
		return writesStopped + ", because the data on " + boards + " belongs to another cluster"
	}
	for title, c := range map[string]struct {
		edit           edit
		headline, hint string
	}{
		"all voters":          {all, stopped(three), "`agent yield` on " + name("a") + ", " + name("b") + ", " + name("c")},
		"seen from a standby": {both(all, onStandby), stopped(three), "the data on " + three + " belongs to another"},
		"the only voter":      {both(onlyVoter, noMembers), stopped(name("a")), "`agent yield` on " + name("a")},
		"the others are off":  {both(off("b", time.Hour), off("c", time.Hour)), unanswered, "power on " + others},
		"they were never met": {func(s *State) { s.Peers = nil }, unanswered, "power on " + others},
	} {
		s := restoredWithEtcdutl()
		c.edit(&s)
		o, hint := Assess(s, RollCall{}).Outage, Decide(s).Hint.String()
		if o.Text != c.headline || o.Local != (c.headline == unanswered) || !strings.Contains(hint, c.hint) {
			t.Errorf("%s: %s; %s", title, o.Text, hint)
		}
		if o.Local && (!strings.Contains(o.Hint.String(), c.hint) || strings.Contains(hint, "--from")) {
			t.Errorf("%s: the outage advises %q, and the board %q", title, o.Hint.String(), hint)
		}
	}
}

func TestOneRestoredVoterDoesNotExplainAnOutage(t *testing.T) {
	if o := Assess(restoredWithEtcdutl(), RollCall{}).Outage; o.Cause == CauseData {
		t.Error(o.Text)
	}
}

func TestOneRestoredVoterDoesNotSuggestARecovery(t *testing.T) {
	if hint := Decide(restoredWithEtcdutl()).Hint.String(); !strings.Contains(hint, "agent yield") || strings.Contains(hint, "recover") {
		t.Errorf("the other two voters have the fleet's data, and the hint is %q", hint)
	}
}

func TestTheYieldAfterARestoreWithEtcdutlHasItsBoards(t *testing.T) {
	s := restoredWithEtcdutl()
	restoredOn("b")(&s)
	var boards []string
	for _, step := range Decide(s).Hint.Steps {
		if step.Command == "agent yield" {
			boards = append(boards, step.Board)
		}
	}
	if !slices.Equal(boards, []string{s.Self.ID, s.peer("b").ID}) {
		t.Errorf("the step is for %q", boards)
	}
}

func TestDataRestoredWithEtcdutl(t *testing.T) {
	claimed := func(s *State) { s.Disk.Signature = MatchSame }
	for name, c := range map[string]struct {
		edit edit
		want *problem.Cause
	}{
		"without owner.json": {func(*State) {}, problem.RestoredByHand},
		"a claim is ignored": {func(s *State) { s.Request = RequestClaim }, problem.RestoredByHand},
		"with owner.json":    {claimed, problem.RestoredByHand},
		"a voter is off":     {both(claimed, off("b", time.Hour)), problem.FleetsClusterSilent},
		"off, no owner.json": {off("b", time.Hour), problem.FleetsClusterSilent},
		"the fleet's own":    {func(s *State) { s.Disk.Cluster = ownCluster(*s) }, problem.OwnerMissing},
	} {
		s := restoredWithEtcdutl()
		c.edit(&s)
		a := Decide(s)
		advisesClaim := strings.Contains(a.Hint.String(), "agent claim")
		if a.Do != Hold || a.Hint.Cause != c.want.Code || advisesClaim != (c.want == problem.OwnerMissing) {
			t.Errorf("%s: %s, %s: %s; %s", name, a.Do, a.Hint.Cause, a.Why, a.Hint.String())
		}
	}
}

func TestRefusalsAfterARestoreWithEtcdutlLeadToARecovery(t *testing.T) {
	s := restoredWithEtcdutl()
	restoredOn("b", "c")(&s)
	claim := ClaimRefusal(s)
	s.From = "0001-7"
	for _, refusal := range []string{claim, RecoverRefusal(s)} {
		if !strings.Contains(refusal, "agent recover --from FILE") {
			t.Errorf("refused with %q", refusal)
		}
	}
}

func TestTheLogOfAnotherClusterDoesNotBlameTheDisk(t *testing.T) {
	s := restoredWithEtcdutl()
	s.Disk.Signature = MatchSame
	s.WitnessAnswers = []WitnessAnswer{remembers("b", LogPosition{Term: 5, Index: 500}, memberID("a"))}
	if warnings := outdatedDiskWarning(s.watchReversion()); len(warnings) > 0 {
		t.Error(warnings)
	}
}
