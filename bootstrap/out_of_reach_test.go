package bootstrap

import (
	"strings"
	"testing"
	"time"
)

// TestRecoveryIsTheLastResort: boards that are out of reach may be on and sound.
func TestRecoveryIsTheLastResort(t *testing.T) {
	beacon := func(ago time.Duration) edit {
		return func(s *State) { s.Beacons = []Beacon{{Board: "b", Name: "b", Seen: t0.Add(-ago)}} }
	}
	for name, c := range map[string]struct {
		away    time.Duration
		edit    edit
		clue    string
		recover bool
	}{
		"a reboot":                   {2 * time.Minute, same, "", false},
		"for long":                   {lastResortAfter, same, "", true},
		"an impatient profile":       {time.Minute, func(s *State) { s.Want.ReplaceAfter = time.Minute }, "", true},
		"a profile that never heals": {2 * time.Minute, func(s *State) { s.Want.ReplaceAfter = 0 }, "", false},
		"one has just gone":          {time.Hour, func(s *State) { s.peer("b").Since = t0 }, "", false},
		"this board lacks a link":    {time.Hour, func(s *State) { s.Self.Lacks = "no carrier" }, "", false},
		"one answers multicast":      {time.Hour, beacon(time.Second), "b is on, but gossip does not get through", false},
		"it did before it went":      {time.Hour, beacon(2 * time.Hour), "", true},
		"a seed fails": {time.Minute, func(s *State) { s.FailedSeeds = []FailedSeed{{"pi.lan", "cannot be looked up"}} },
			"seed pi.lan cannot be looked up", false},
		"another secret": {time.Minute, func(s *State) {
			s.Strangers = []Stranger{{Address: "10.0.0.2", Cluster: s.Want.Cluster}}
		}, "another secret (10.0.0.2)", false},
	} {
		for from, s := range map[string]State{"voter": leaderlessVoter(), "standby": seenFrom("e")} {
			since := t0.Add(-c.away)
			s.Disk.Hardware, s.Want.ReplaceAfter, s.Here = MatchSame, 10*time.Minute, since
			s.Cluster = list("a", "b", "c")
			if s.Cluster.AsOf = since; from == "voter" {
				s.Leaderless = since
			}
			for i := range s.Peers {
				if p := &s.Peers[i]; p.Data {
					p.Alive, p.Since = false, since
				}
			}
			c.edit(&s)
			o := Assess(s, RollCall{}).Outage
			for _, hint := range []string{Decide(s).Hint, o.Hint} {
				first, _, _ := strings.Cut(hint, ";")
				if strings.Contains(hint, "agent recover") != c.recover || strings.Contains(first, "recover") ||
					!strings.Contains(hint, "network") || !strings.Contains(hint, c.clue) {
					t.Errorf("%s, on a %s: %q", name, from, hint)
				}
			}
			if !strings.Contains(o.Clue, c.clue) || (o.LastResort != "") != c.recover {
				t.Errorf("%s, on a %s: %+v", name, from, o)
			}
		}
	}
}
