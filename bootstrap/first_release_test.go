package bootstrap

import (
	"strings"
	"testing"

	"muster/bootstrap/founding"
)

func TestStandbyWithThePlanOfTheFirstReleaseIsASpare(t *testing.T) {
	whole := *plan()
	whole.Ballot = founding.Ballot{Counter: 1, Board: "a", Life: "a1"}
	for name, c := range map[string]struct {
		steward          *founding.Plan
		members, standby string
		spares           int
	}{
		"the standby lost the ballot": {&whole, whole.Digest(), plan().Digest(), 1},
		"the steward lost it":         {plan(), whole.Digest(), whole.Digest(), 1},
		"another plan":                {plan(), whole.Digest(), "5e", 0},
	} {
		s := voter()
		s.Plan, s.peer("b").Plan, s.peer("d").Plan = c.steward, c.members, c.standby
		if got := standbys(s); len(got) != c.spares {
			t.Errorf("%s: %d spares", name, len(got))
		}
	}
}

func TestFirstReleaseIsNamedAndNotReliedOn(t *testing.T) {
	s := voter()
	s.peer("d").Version = "0.1"
	if place := KeeperPlace(s, 1); place != 0 {
		t.Errorf("place %d beside a standby that keeps no snapshots", place)
	}
	s.peer("b").Version = "0.1"
	if why := behind(s); !strings.Contains(why, "b has data too, and runs an older version") {
		t.Errorf("recover says %q", why)
	}
}
