package agent

import (
	"testing"
	"time"

	"muster/bootstrap"
)

func TestAFewBoardsTellOneThatHasReturned(t *testing.T) {
	cut := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		self    string
		abrupt  bool
		others  time.Time // since when the boards a, b and c are online
		missed  time.Time
		wantsTo bool
	}{
		"among the first":                  {"bb", true, cut.Add(-time.Hour), cut, true},
		"three others tell":                {"d", true, cut.Add(-time.Hour), cut, false},
		"the others were off too":          {"d", true, cut.Add(time.Second), cut, true},
		"it stopped cleanly":               {"bb", false, cut.Add(-time.Hour), cut, false},
		"it went before this board's time": {"bb", true, cut.Add(-time.Hour), time.Time{}, false},
	} {
		var s bootstrap.State
		s.Self.ID, s.Peers = c.self, []bootstrap.Peer{{ID: "z", Since: c.missed}}
		for _, id := range []string{"a", "b", "c"} {
			s.Peers = append(s.Peers, bootstrap.Peer{ID: id, Alive: true, Since: c.others})
		}
		var away absences
		early := away.ended(s)
		s.Peers[0] = bootstrap.Peer{ID: "z", Alive: true, Abrupt: c.abrupt, Since: cut.Add(time.Minute)}
		if told, again := away.ended(s), away.ended(s); told["z"].Equal(cut) != c.wantsTo || len(early)+len(again) > 0 {
			t.Errorf("%s: tells %v before the return, %v at it, and %v after it", name, early, told, again)
		}
	}
}
