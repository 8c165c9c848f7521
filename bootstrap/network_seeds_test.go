package bootstrap

import (
	"strings"
	"testing"
)

func TestFailedSeedsAreNamedOnlyWhileTheFleetIsSought(t *testing.T) {
	failed := []FailedSeed{{"10.0.0.2", "does not answer"}, {"pi.lan", "cannot be looked up"},
		{"10.0.0.3", "does not answer"}}
	const words = ". Each of the seeds 10.0.0.2 and 10.0.0.3 does not answer, and seed pi.lan cannot be looked up"
	joiner := empty()
	joiner.Want.JoinOnly = true
	for name, tt := range map[string]struct {
		state State
		named bool
	}{"alone": {empty(), true}, "founding: never": {joiner, true}, "the fleet is whole": {voter(), false}} {
		tt.state.FailedSeeds = failed
		s := Fold(tt.state, tt.state.Observation)
		a := Decide(s)
		if strings.HasSuffix(a.Why, words) != tt.named || (a.Hint.String() != "") != tt.named || len(s.Warnings) > 0 {
			t.Errorf("%s: %q, hint %q, warnings %v", name, a.Why, a.Hint.String(), s.Warnings)
		}
	}
}

func TestLoneBoardSaysThatItUsesIPv6(t *testing.T) {
	for name, tt := range map[string]struct {
		address  string
		joinOnly bool
		peers    []Peer
		said     bool
	}{
		"alone":           {"fd77::f", false, nil, true},
		"founding: never": {"fd77::f", true, nil, true},
		"IPv4":            {"10.0.0.1", false, nil, false},
		"in company":      {"fd77::f", false, []Peer{peer("b", 2)}, false},
	} {
		s := empty()
		s.Self.Address, s.Want.JoinOnly, s.Peers = tt.address, tt.joinOnly, tt.peers
		if a := Decide(Fold(s, s.Observation)); strings.Contains(a.Why, "uses IPv6") != tt.said {
			t.Errorf("%s: %q", name, a.Why)
		}
	}
}
