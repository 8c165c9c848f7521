package bootstrap

import (
	"strings"
	"testing"
)

func TestRescuedCluster(t *testing.T) {
	for name, c := range map[string]struct {
		edit edit
		want string
	}{
		"the owner gives it up":    {same, planID()},
		"the log names no cluster": {func(s *State) { s.Disk.Cluster = "" }, planID()},
		"another cluster's data":   {func(s *State) { s.Disk.Cluster = "ff" }, ""},
		"another board's data":     {func(s *State) { s.Disk.Signature = MatchOther }, ""},
		"a quorum replaces it":     {func(s *State) { s.Request, s.Cluster = "", list("b", "c") }, ""},
	} {
		s := stopped()
		s.Disk.State, s.Request = DiskDamaged, RequestYield
		c.edit(&s)
		if got := RescuedCluster(s, Decide(s)); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestRescuedDatabaseIsNamedIfItIsTheNewest(t *testing.T) {
	for name, c := range map[string]struct {
		edit  edit
		named bool
	}{
		"it is the newest":          {same, true},
		"it is the only one":        {func(s *State) { s.Kept = s.Kept[:1] }, true},
		"a verified one is as new":  {func(s *State) { s.Kept[1].Revision = 12 }, false},
		"another board has a newer": {func(s *State) { s.peer("b").Snapshot = 13 }, false},
		"it is of another cluster":  {func(s *State) { s.Kept[0].Cluster = "ff" }, false},
	} {
		s := emptied()
		s.Kept = []KeptSnapshot{{Name: "0003-12", Cluster: planID(), Revision: 12, Stopped: true},
			{Name: "0002-9", Cluster: planID(), Revision: 9, Verified: true}}
		c.edit(&s)
		for _, hint := range []string{allDataLostRemedy(s).String(), RecoverRefusal(s)} {
			if strings.Contains(hint, "--from 0003-12") != c.named {
				t.Errorf("%s: %s", name, hint)
			}
		}
	}
}

func TestBadSectorIsGivenUpOnlyByTheOwner(t *testing.T) {
	for name, c := range map[string]struct {
		edit                 edit
		automatic, requested bool
	}{
		"no quorum answers":        {same, false, true},
		"a quorum answers":         {func(s *State) { s.Cluster = list("b", "c") }, false, true},
		"a power cut during yield": {func(s *State) { s.Disk.Intent.Do = IntentArchive }, true, true},
		"another error":            {func(s *State) { s.Disk.BadSector = false }, false, false},
		"data of unknown origin":   {func(s *State) { s.Disk.Signature = MatchUnknown }, false, false},
		"another board's card":     {func(s *State) { s.Disk.Hardware = MatchOther }, false, false},
	} {
		s := stopped()
		s.Disk = Disk{BadSector: true, Hardware: MatchSame, Signature: MatchSame, Past: s.Disk.Past}
		c.edit(&s)
		if a := Decide(s); (a.Do != Hold) != c.automatic {
			t.Errorf("%s, without the command: %+v", name, a)
		}
		s.Request = RequestYield
		if a, why := Decide(s), yieldProblem(s); (a.Do == ArchiveData) != c.requested || (why.ID == "") != c.requested {
			t.Errorf("%s, with the command: %+v, refusal %q", name, a, why.Text())
		}
	}
}

func TestYieldNeedsRescueUnlessAnotherBoardHasTheData(t *testing.T) {
	for other, want := range map[Row]bool{Damaged: true, LostQuorum: false} {
		s := stopped()
		s.Disk.State = DiskDamaged
		s.Peers = []Peer{{ID: "b", Alive: true, Data: true, Cluster: s.Disk.Cluster, State: other}}
		if got := YieldNeedsRescue(s); got != want {
			t.Errorf("beside a board in state %s: %v", other, got)
		}
	}
}
