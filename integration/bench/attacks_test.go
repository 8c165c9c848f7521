package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

const (
	attackRounds = 3
	// foundLimit is for a founding that an attack stops. Beacons are remembered for longer, so that `explain` still
	// tells of them then.
	foundLimit = 90 * time.Second
	// attackLasts is how long memory is watched, and how long idle connections have before anybody else comes.
	attackLasts = 10 * time.Second
	// deadAfter is the heal.replace_after of a fleet whose dead voter is shown alive. Shorter ones end before gossip
	// forgets the dead, after half a minute: only then it takes a recording for news.
	deadAfter    = time.Minute
	replaceLimit = 4 * time.Minute
)

// siege is four boards that become a fleet of three voters, and a fifth one which is somebody else's.
type siege struct {
	founding
	four []*boards.Board
}

// readings are what one run has measured, by unit.
type readings map[string]float64

// BenchmarkAttacks measures a fleet in peace and the same fleet under attack, in turn. What the attacks are is said in
// package attacker; nobody there knows the secret. The figures are those of the worst run, because some attacks work
// only now and then. A time is that of the limit where what it is for did not happen at all.
func BenchmarkAttacks(b *testing.B) {
	f := fleet.NewAlone(b, 5)
	attacker := filepath.Join(b.TempDir(), "attacker") // fleet.Build would not notice an edit of its source
	if err := errors.Join(fleet.BuildTo(attacker, "muster/integration/attacker", nil), fleet.Give("attacker", attacker)); err != nil {
		b.Fatal(err)
	}
	for _, attack := range []struct {
		name    string
		measure func(*siege, bool) readings
	}{
		{"LongStreams", (*siege).longStreams},
		{"SilentStreams", (*siege).silentStreams},
		{"Beacons", (*siege).beacons},
		{"IdleClients", (*siege).idleClients},
		{"Replay", (*siege).replay},
	} {
		b.Run(attack.name, func(b *testing.B) {
			f := f.In(b)
			// Without seeds, as most fleets are: what the boards know of each other they have from beacons.
			p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3, ReplaceAfter: deadAfter}
			inTurn(b, &siege{founding{f, p.YAML()}, f.Pick(1, 2, 3, 4)}, attack.measure)
		})
	}
}

// inTurn measures in peace and under attack, so that a busier minute of the machine falls on both.
func inTurn(b *testing.B, s *siege, measure func(*siege, bool) readings) {
	b.Helper()
	runs := map[string][2][]float64{}
	for range setting(b, roundsEnv, attackRounds) {
		for i, attacked := range []bool{false, true} {
			for unit, value := range measure(s, attacked) {
				both := runs[unit]
				both[i] = append(both[i], value)
				runs[unit] = both
			}
		}
	}
	b.ReportMetric(0, "ns/op")
	for unit, both := range runs {
		b.Logf("%s in peace %.4g, under attack %.4g", unit, both[0], both[1])
		peace, attacked := slices.Max(both[0]), slices.Max(both[1])
		b.ReportMetric(peace, unit+"-in-peace")
		b.ReportMetric(attacked, unit+"-attacked")
		b.ReportMetric(attacked/peace, unit+"-ratio")
	}
}

// longStreams measures the memory of an agent.
func (s *siege) longStreams(attacked bool) readings {
	s.StartOver()
	s.founded()
	if attacked {
		s.attack(s.Board(5), "long", "lab", s.Board(1).Address()+":7946")
	}
	agent, most := agentOf(s.Board(1)), int64(0)
	for begun := time.Now(); time.Since(begun) < attackLasts; time.Sleep(20 * time.Millisecond) {
		most = max(most, memoryOf(s.T, agent).resident)
	}
	return readings{"MB": megabytes(most)}
}

// silentStreams measures the time to found.
func (s *siege) silentStreams(attacked bool) readings {
	s.StartOver()
	if attacked {
		s.attack(s.Board(5), append([]string{"silent"}, s.gossip(s.four...)...)...)
	}
	return readings{"s-to-found": s.founded().Seconds()}
}

// beacons measures the time to found, and how much an owner then has to read.
func (s *siege) beacons(attacked bool) readings {
	s.StartOver()
	if attacked {
		s.attack(s.Board(5), "beacons")
	}
	took := s.founded()
	return readings{"s-to-found": took.Seconds(),
		"lines-of-explain": float64(strings.Count(s.Must(s.Board(1), "agent", "explain"), "\n"))}
}

// idleClients measures how a board serves its other users.
func (s *siege) idleClients(attacked bool) readings {
	s.StartOver()
	s.founded()
	b := s.Board(1)
	if attacked {
		// As another user than those who are asked for their patience.
		s.start(b, "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "attacker", "idle", "127.0.0.1:2379")
	}
	time.Sleep(attackLasts) // the attacker's head start, and as long in peace
	open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", agentOf(b)))
	if err != nil {
		s.T.Fatal(err)
	}
	return readings{"descriptors": float64(len(open)), "s-for-status": s.answered(b, "status"),
		"s-for-put": s.answered(b, "etcdctl", "put", "k", "v")}
}

// replay measures how long a dead voter keeps its seat.
func (s *siege) replay(attacked bool) readings {
	const recording = "/var/lib/recording"
	s.StartOver()
	for _, b := range s.four {
		s.attack(b, "record", recording)
	}
	s.founded()
	c := s.AwaitRoles("founded", s.four, outside.Settled(3, 1))
	dead := c.Followers[0]
	on := fleet.Without(s.four, dead)
	boards.Vanish(dead)
	defer dead.Plug()
	begun := time.Now()
	if attacked {
		heard, err := dead.ReadFile(recording)
		if err != nil {
			s.T.Fatal(err)
		}
		s.Board(5).WriteFile(recording, heard, 0o600)
		s.attack(s.Board(5), append([]string{"replay", recording}, s.gossip(on...)...)...)
	}
	for time.Since(begun) < replaceLimit {
		if seen, err := fleet.Views(s.T.Context(), on); err == nil && outside.Settled(3, 0)(seen) == nil {
			break
		}
		time.Sleep(200 * time.Millisecond)
	}
	return readings{"s-to-replace": time.Since(begun).Seconds()}
}

// attack starts the attacker on a board.
func (s *siege) attack(from *boards.Board, args ...string) {
	s.T.Helper()
	s.start(from, "attacker", args...)
}

// start runs a command that ends up as an attacker, and waits until that is ready.
func (s *siege) start(from *boards.Board, command string, args ...string) {
	s.T.Helper()
	logged := len(from.Log())
	from.StartCommand(command, args...)
	s.Eventually("the attacker is ready", func(context.Context) error {
		if !strings.Contains(from.Log()[logged:], "ready") {
			return fmt.Errorf("it says %q", from.Log()[logged:])
		}
		return nil
	})
}

// founded starts the four agents and returns how long it took until three members worked.
func (s *siege) founded() time.Duration {
	s.T.Helper()
	ctx, cancel := context.WithTimeout(s.T.Context(), foundLimit)
	defer cancel()
	begun := time.Now()
	for _, b := range s.four {
		b.WriteFile("/etc/muster/profile.yaml", s.profile, 0o600)
		b.Start("run")
	}
	if _, err := (prober{s.Board(4), s.identity}).untilPuts(ctx, 3, s.four); err != nil {
		s.T.Logf("not founded within %v: %v", foundLimit, err)
	}
	return time.Since(begun)
}

// gossip is where the boards gossip.
func (s *siege) gossip(on ...*boards.Board) []string {
	var at []string
	for _, b := range on {
		at = append(at, b.Address()+":7946")
	}
	return at
}

// answered is how many seconds a command of the agent takes to succeed, fleet.CallLimit if it does not.
func (s *siege) answered(b *boards.Board, args ...string) float64 {
	ctx, cancel := context.WithTimeout(s.T.Context(), fleet.CallLimit)
	defer cancel()
	begun := time.Now()
	if _, stderr, code := b.Run(ctx, args...); code != 0 {
		s.T.Logf("agent %s: exit %d: %s", args[0], code, strings.TrimSpace(stderr))
		return fleet.CallLimit.Seconds()
	}
	return time.Since(begun).Seconds()
}

// agentOf is the process number of a board's agent.
func agentOf(b *boards.Board) int {
	for pid, line := range b.Processes() {
		if line == "agent run" {
			return pid
		}
	}
	return 0
}
