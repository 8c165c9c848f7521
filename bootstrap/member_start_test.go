package bootstrap

import "testing"

// After a short power cut of a majority, the survivors' gossip still says that they are healthy.
func TestStartAsksOnlyAQuorumThatCanExist(t *testing.T) {
	stop := func(p *Peer) { p.Role, p.Healthy = "", false }
	for _, c := range []struct {
		name string
		edit func(*State)
		want Verb
	}{
		{"both others run", func(*State) {}, Wait},
		{"one of them has returned with this board", func(s *State) { stop(s.peer("b")) }, Start},
		{"one of them has not noticed its promotion yet", func(s *State) { s.peer("b").Role = "learner" }, Wait},
		{"one of them is not in sight yet", func(s *State) { s.forget("b") }, Wait},
		{"a voter runs that this board has never heard of", func(s *State) {
			stop(s.peer("b"))
			holding(planID())(s.peer("d"))
			s.peer("d").Member = "99"
		}, Wait},
	} {
		s := stopped()
		s.Here = s.Now
		c.edit(&s)
		if a := Decide(s); a.Do != c.want {
			t.Errorf("%s: %s (%s), want %s", c.name, a.Do, a.Why, c.want)
		}
	}
}
