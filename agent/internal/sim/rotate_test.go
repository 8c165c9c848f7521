package sim

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
)

// rotating is the scenario of a seed in which the secret is changed whatever else happens.
func rotating(seed uint64) Scenario {
	s := generate(seed)
	if s.TwoClusters {
		return rotating(seed + 1<<32)
	}
	s.Faults = append(s.Faults, rotations(rand.New(rand.NewPCG(seed, 43)), s)...)
	return s
}

// TestSecretIsChanged has owners change the secret of disturbed fleets.
func TestSecretIsChanged(t *testing.T) {
	c := runSeeds(*from, min(*seeds, 300), rotating, plant{}, func(r Result) bool { return r.Broken != "" && !*all })
	t.Logf("%d seeds: %d steps, %d boards that were late", c.seeds, c.rows[bootstrap.Rotate], c.rows[bootstrap.Late])
	if c.rows[bootstrap.Rotate] == 0 || c.rows[bootstrap.Late] == 0 {
		t.Error("no secret was changed, or no board was late")
	}
	for i, seed := range c.failed {
		if i < 20 {
			t.Errorf("seed %d: %s", seed, c.why[seed])
		}
	}
	if len(c.failed) == 0 {
		return
	}
	seed := c.failed[0]
	s := Shrink(rotating(seed), func(s Scenario) bool { return sameKind(Run(s).Broken, c.why[seed]) })
	r := play(s, plant{}, true)
	t.Errorf("%d failed; seed %d, made small: %s after %v\n%s", len(c.failed), s.Seed, r.Broken, r.At, goSyntax(s))
	if *show {
		t.Log("\n" + strings.Join(r.Log, "\n"))
	}
}

// TestSecretRulesCanBeBroken plants faults into how boards wait for each other.
func TestSecretRulesCanBeBroken(t *testing.T) {
	if testing.Short() {
		t.Skip("up to thousands of seeds, which make worlds plays")
	}
	const split = "secrets: members on"
	// Only one scenario in a thousand shows a member that dies at the wrong moment. This one does.
	first := map[string]uint64{"go on without members that are off": 1428}
	for _, tt := range []struct {
		name, breaks string
		decide       func(bootstrap.State) bootstrap.Action
	}{
		{"go on without a board that lags", split, func(s bootstrap.State) bootstrap.Action {
			s.Peers = slices.Clone(s.Peers)
			for i := range s.Peers {
				s.Peers[i].Epoch, s.Peers[i].Unsettled = s.Secret.Epoch, false
			}
			return bootstrap.Decide(s)
		}},
		{"go on without members that are off", split, func(s bootstrap.State) bootstrap.Action {
			a := bootstrap.Decide(s)
			if a.Do == bootstrap.Wait && s.Secret.Epoch.Open() && s.Cluster.Members != nil {
				s.Cluster.Members = nil
				for _, p := range s.Peers {
					if p.Alive {
						s.Cluster.Members = append(s.Cluster.Members, bootstrap.Member{ID: p.Member})
					}
				}
				s.Peers = slices.DeleteFunc(slices.Clone(s.Peers), func(p bootstrap.Peer) bool { return !p.Alive })
				if b := bootstrap.Decide(s); b.Do == bootstrap.Advance {
					return b
				}
			}
			return a
		}},
		{"never restart etcd for it", "not whole", func(s bootstrap.State) bootstrap.Action {
			s.OffTrust = s.Restart.Since
			return bootstrap.Decide(s)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			const most = 2000
			c := runSeeds(max(first[tt.name], 1), most, rotating, plant{decide: tt.decide},
				func(r Result) bool { return strings.HasPrefix(r.Broken, tt.breaks) })
			for _, seed := range c.failed {
				if strings.HasPrefix(c.why[seed], tt.breaks) {
					t.Logf("caught by seed %d, after %d: %s", seed, c.seeds, c.why[seed])
					return
				}
			}
			t.Fatalf("not caught by %q in %d seeds", tt.breaks, most)
		})
	}
}

// TestRunningBoardIsExpelled expels each board of a fleet in turn while it runs: the leader, followers, the standby.
func TestRunningBoardIsExpelled(t *testing.T) {
	for board := range 4 {
		s := faulty(4, 3, Fault{At: 30 * time.Second, Kind: Expel, Board: board, N: 1})
		if r := replayed(t, s); r.Skipped > 0 || r.Rows[bootstrap.Rotate] == 0 {
			t.Errorf("board %d: rows %v, %d faults left out: want another secret", board+1, r.Rows, r.Skipped)
		}
	}
}
