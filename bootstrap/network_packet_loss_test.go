package bootstrap

import (
	"testing"
	"time"
)

// lossyLeader loses packets, and voter c has long shown a sound link.
func lossyLeader() State {
	s := voter()
	s.Link, s.Peers[1].Link, s.BetterLink = LinkLossy, LinkSound, t0.Add(-time.Minute)
	return s
}

func linkOfC(l Link) edit { return func(s *State) { s.Peers[1].Link = l } }

func lossyRows() []row {
	tried := func(ago time.Duration) edit { return func(s *State) { s.SteppedDown = t0.Add(-ago) } }
	return []row{
		{"leader/lossy a voter has a sound link", lossyLeader, nil, Transfer, "Transferring leadership to c"},
		{"leader/lossy again after a minute", lossyLeader, tried(time.Minute), Transfer, "is losing packets"},
		{"restart a lossy leader has just tried", lossyLeader, tried(10 * time.Second), Wait, ""},
		{"restart all links are lossy", lossyLeader, linkOfC(LinkLossy), Wait, ""},
		{"restart the other links are unknown", lossyLeader, linkOfC(LinkUnknown), Wait, ""},
		{"restart the sound link is new", lossyLeader, func(s *State) { s.BetterLink = t0 }, Wait, ""},
		{"restart only a follower is lossy", voter, linkOfC(LinkLossy), Wait, ""},
	}
}

func TestSuccessorAvoidsALossyLink(t *testing.T) {
	s := voter()
	for _, step := range []struct {
		name, want string
		change     edit
	}{
		{"all are well", "b", same},
		{"b loses packets", "c", func(s *State) { s.Peers[0].Link = LinkLossy }},
		{"b has restarted", "c", func(s *State) { s.Peers[0].Link, s.Now = LinkUnknown, t0.Add(time.Minute) }},
		{"only b can lead", "b", func(s *State) { s.Peers[1].Healthy = false }},
		{"long after", "b", func(s *State) { s.Peers[1].Healthy, s.Now = true, t0.Add(lossRemembered) }},
	} {
		step.change(&s)
		s = Fold(s, s.Observation)
		if m, _ := nextLeader(s); m.ID != memberID(step.want) {
			t.Errorf("%s: %q, want %s", step.name, m.Name, step.want)
		}
	}
}

func TestLossIsNoFirewall(t *testing.T) {
	for loss, want := range map[Loss]int{LossAll: 1, LossUDP: 0, LossLarge: 0} {
		s := lossyLeader()
		s.Blocked = []Port{{s.Peers[0].ID, 2380, loss}}
		if s = Fold(s, s.Observation); len(s.Shut) != want || !s.Warns("link/loss") {
			t.Errorf("loss %d: shut %v, warnings %v", loss, s.Shut, s.Warnings)
		}
	}
}
