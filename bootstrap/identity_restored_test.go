package bootstrap

import (
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
)

// restoredWithEtcdutl is a voter whose data directory, like those of the others, was replaced by etcd's own restore.
func restoredWithEtcdutl() State {
	s := doubting()
	s.Disk.Cluster, s.Disk.Member, s.Disk.Signature = "77", "78", MatchUnknown
	s.Disk.Log = Mark{Term: 1, Index: 3}
	return s
}

func TestDataRestoredWithEtcdutl(t *testing.T) {
	claimed := func(s *State) { s.Disk.Signature = MatchSame }
	for name, c := range map[string]struct {
		edit edit
		want *problem.Cause
	}{
		"without owner.json": {func(*State) {}, problem.RestoredByHand},
		"a claim is ignored": {func(s *State) { s.Order = OrderClaim }, problem.RestoredByHand},
		"with owner.json":    {claimed, problem.RestoredByHand},
		"a voter is off":     {both(claimed, off("b", time.Hour)), problem.FleetsClusterSilent},
		"the fleet's own":    {func(s *State) { s.Disk.Cluster = ownCluster(*s) }, problem.OwnerMissing},
	} {
		s := restoredWithEtcdutl()
		c.edit(&s)
		a := Decide(s)
		advisesClaim := strings.Contains(a.Hint, "agent claim")
		if a.Do != Hold || a.Diagnosis != c.want.Code || advisesClaim != (c.want == problem.OwnerMissing) {
			t.Errorf("%s: %s, %s: %s; %s", name, a.Do, a.Diagnosis, a.Why, a.Hint)
		}
	}
}

func TestRefusalsAfterARestoreWithEtcdutlLeadToARecovery(t *testing.T) {
	s := restoredWithEtcdutl()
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
	s.Recalled = []Recall{remembers("b", Mark{Term: 5, Index: 500}, memberID("a"))}
	if warnings := outdatedDiskWarning(s.watchReversion()); len(warnings) > 0 {
		t.Error(warnings)
	}
}
