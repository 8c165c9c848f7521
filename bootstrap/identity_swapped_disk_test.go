package bootstrap

import (
	"strings"
	"testing"
	"time"
)

func TestSwappedCardsAreNotLost(t *testing.T) {
	s := leaderlessVoter()
	b, c := s.peer("b").Life, s.peer("c").Life
	replaced("b")(&s)
	replaced("c")(&s)
	s.peer("b").Life, s.peer("b").State = c, Clone
	s.peer("c").Life, s.peer("c").State = b, Clone
	s.Leaderless = t0.Add(-time.Hour)
	a, o := decideLostQuorum(s), Assess(s, RollCall{}).Outage
	if strings.Contains(a.Why, "permanently lost") ||
		strings.Contains(o.Text, "will not resume") || strings.Contains(a.Hint.String(), "agent recover") {
		t.Errorf("%q, hint %q; %q", a.Why, a.Hint.String(), o.Text)
	}
	s.peer("b").Life, s.peer("c").Life = "of another", "fleet"
	if a := decideLostQuorum(s); !strings.Contains(a.Why, "permanently lost") {
		t.Errorf("with other cards: %q", a.Why)
	}
}
