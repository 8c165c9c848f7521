package bootstrap

import "testing"

func TestRevertedDisk(t *testing.T) {
	at := func(index uint64) LogPosition { return LogPosition{Term: 2, Index: index} }
	for name, c := range map[string]struct {
		remembered MemberHost
		warns      bool
	}{
		"an ordinary boot":             {MemberHost{Member: "old", Life: "1", Log: at(100)}, false},
		"the first boot with old data": {MemberHost{Member: "old", Life: "1", Log: at(500)}, true},
		"a later boot with that data":  {MemberHost{Member: "next", Life: "2", Log: at(900)}, true},
		"an earlier member":            {MemberHost{Member: "first", Life: "0", Log: at(50)}, false},
		"a member of this run":         {MemberHost{Member: "new", Life: "3", Log: at(900)}, false},
	} {
		var s State
		s.Now, s.Self.Life = voter().Now, "3"
		s.Reversion.Boot = MemberHost{Member: "old", Life: "1", Log: at(100)}
		s.WitnessAnswers = []WitnessAnswer{{Board: "b", MemberHosts: []MemberHost{c.remembered}}}
		if s = s.watchReversion(); (len(outdatedDiskWarning(s)) > 0) != c.warns {
			t.Errorf("%s: %+v", name, s.Reversion)
		}
		if s.Now = s.Now.Add(outdatedWarningFor); len(outdatedDiskWarning(s.watchReversion())) > 0 {
			t.Errorf("%s: it still warns after a day", name)
		}
	}
}
