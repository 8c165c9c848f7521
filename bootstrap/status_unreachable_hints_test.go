package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// TestRecoveryIsTheLastResort: boards that are out of reach may be on and sound.
func TestRecoveryIsTheLastResort(t *testing.T) {
	const ofB = "10.0.0.2"
	failedSeed := func(s *State) { s.FailedSeeds = []FailedSeed{{"pi.lan", "cannot be looked up"}} }
	stranger := func(s *State, at, cluster string) { s.Strangers = []Stranger{{Address: at, Cluster: cluster}} }
	beacon := func(ago time.Duration) edit {
		return func(s *State) { s.Beacons = []Beacon{{Board: "b", Name: "b", Address: ofB, Seen: t0.Add(-ago)}} }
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
		"one answers multicast": {time.Hour, beacon(time.Second),
			"b is running, but gossip traffic does not get through", false},
		"it did before it went": {time.Hour, beacon(2 * time.Hour), "", true},
		"a card was moved": {time.Hour, func(s *State) {
			s.Peers = append(s.Peers, Peer{ID: "f", Name: "f", Alive: true, State: Clone})
		}, "the disk of a missing board may have been moved to f", false},
		"a twin hides a board": {time.Hour, func(s *State) { s.Twins = map[string]time.Time{"b": t0} }, "", false},
		"a seed fails": {time.Minute, func(s *State) { failedSeed(s); s.forget("b") },
			"seed pi.lan cannot be looked up", false},
		"a seed fails, and nobody is seen": {time.Minute, func(s *State) {
			failedSeed(s)
			s.Peers = slices.DeleteFunc(s.Peers, func(p Peer) bool { return p.Alive })
		}, "seed pi.lan cannot be looked up", false},
		"the seed has died": {time.Minute, func(s *State) {
			failedSeed(s)
			s.Peers = append(s.Peers, Peer{ID: "f", Name: "f", Alive: true})
		}, "", false},
		"one serves another fleet now": {time.Hour, func(s *State) { beacon(time.Second)(s); stranger(s, ofB, "other") },
			"", true},
		"one has another secret now": {time.Hour, func(s *State) { beacon(time.Second)(s); stranger(s, ofB, s.Want.Cluster) },
			"a different secret", true},
		"one answers beside a stranger": {time.Hour, func(s *State) {
			beacon(time.Second)(s)
			stranger(s, "10.0.0.99", s.Want.Cluster)
		}, "b is running, but gossip traffic does not get through", false},
		"another secret": {time.Minute, func(s *State) { stranger(s, ofB, s.Want.Cluster) },
			"a different secret (10.0.0.2)", false},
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
			for _, hint := range []string{Decide(s).Hint.String(), o.Hint.String()} {
				first, _, _ := strings.Cut(hint, ";")
				if strings.Contains(hint, "agent recover") != c.recover || strings.Contains(first, "recover") ||
					!strings.Contains(hint, "network") || !strings.Contains(hint, c.clue) {
					t.Errorf("%s, on a %s: %q", name, from, hint)
				}
			}
			if !strings.Contains(o.Clue, c.clue) || c.clue == "" && o.Clue != "" || (o.LastResort != "") != c.recover {
				t.Errorf("%s, on a %s: %+v", name, from, o)
			}
		}
	}
}

// After a power cut, voters wait a while for a witness that is off before they start etcd.
func TestNoRecoveryWhileAQuorumIsOn(t *testing.T) {
	for off, recover := range map[string]bool{"c": false, "b c": true} {
		s, since := seenFrom("e"), t0.Add(-time.Hour)
		s.Here, s.Cluster = since, list("a", "b", "c")
		s.Cluster.AsOf = since
		for i := range s.Peers {
			p := &s.Peers[i]
			p.Role, p.Healthy, p.Alive, p.Since = "none", false, !strings.Contains(off, p.ID), since
		}
		if o := Assess(s, RollCall{}).Outage; o.Cause != CauseVoters || (o.LastResort != "") != recover {
			t.Errorf("without %s: %+v", off, o)
		}
	}
}

func TestNoRecoveryWhileAQuorumIsOnAndTheListIsUnknown(t *testing.T) {
	for off, on := range map[string]bool{"c": true, "b c": false} {
		s := seenFrom("e")
		s.Cluster, s.Roster = Cluster{}, Roster{}
		for i := range s.Peers {
			s.Peers[i].Alive = !strings.Contains(off, s.Peers[i].ID)
		}
		if ReportedMembers(s) != nil || quorumIsOn(s) != on {
			t.Errorf("without %s: members %v, a quorum is on: %v", off, ReportedMembers(s), quorumIsOn(s))
		}
	}
}

func TestNoSecondRecoveryBesideARecoveredCluster(t *testing.T) {
	for _, works := range []bool{false, true} {
		s, since := seenFrom("e"), t0.Add(-time.Hour)
		next := *s.Plan
		next.Token, next.Former = "next", []string{clusterID(s.Plan)}
		s.Here, s.Cluster, s.Founding.Rival = since, Cluster{}, &next
		s.Peers = []Peer{{ID: "a", Alive: true, Since: since, Cluster: clusterID(&next), Healthy: works}}
		if resort := outOfReachOf(s).lastResort.String(); (resort == "") != works {
			t.Errorf("the recovered cluster works: %v; last resort %q", works, resort)
		}
	}
}

func TestFirewallIsSuspectedOnlyAfterDiscovery(t *testing.T) {
	for running, want := range map[time.Duration]bool{0: false, peerScanTime: true} {
		s := seenFrom("e")
		s.Peers, s.Want.GossipPort, s.Here = nil, 7946, s.Now.Add(-running)
		if clue := outOfReachOf(s).clue.String(); strings.Contains(clue, "7946") != want {
			t.Errorf("after %v: %q", running, clue)
		}
	}
}
