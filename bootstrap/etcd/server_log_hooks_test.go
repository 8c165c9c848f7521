package etcd

import (
	"strings"
	"testing"

	"go.etcd.io/etcd/server/v3/embed"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/embedded"
	"muster/bootstrap/etcd/internal/etcdtest"
	"muster/bootstrap/etcd/internal/memlimit"
)

func startReworded(pattern string) starter {
	return func(cfg *embed.Config) (*embed.Etcd, error) {
		if err := cfg.ZapLoggerBuilder(cfg); err != nil {
			return nil, err
		}
		cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(cfg.GetLogger().WithOptions(etcdtest.Reword(pattern)))
		return embed.StartEtcd(cfg)
	}
}

func spawnReworded(t *testing.T, pattern string, c Config) *Child {
	t.Helper()
	return spawnCommand(t, []string{ownBinary(), "as-reworded-child", pattern}, c)
}

// endsUnsupported also checks that the exit blames neither the data nor a fork.
func endsUnsupported(t *testing.T, ch *Child, words string) {
	t.Helper()
	e := ended(t, ch)
	if e.Kind != ExitFatal || e.Fault() != bootstrap.FaultNone || !strings.Contains(e.LastWords, words) {
		t.Errorf("it ended as %v, with fault %v", e, e.Fault())
	}
}

func TestMissedLogLineEndsTheMember(t *testing.T) {
	t.Parallel()
	for pattern, words := range map[string]string{"elected leader": "diverged data",
		memlimit.ApplyingLine: "limit the memory"} {
		t.Run(pattern, func(t *testing.T) {
			t.Parallel()
			endsUnsupported(t, spawnReworded(t, pattern, members(t, 1, TLSFiles{})[0]), words)
		})
	}
}

// TestMissedLaterLeaderEndsTheMember moves leadership back and forth. One member misses the leaders from term 10 on,
// and ends. The guards of the others raise no false alarm.
func TestMissedLaterLeaderEndsTheMember(t *testing.T) {
	t.Parallel()
	cs := members(t, 3, TLSFiles{})
	blind := spawnReworded(t, `term:? \d\d`, cs[2])
	children, ready := spawnAll(t, cs[:2])
	await(t, blind, EventReady, nil)
	c, moves := dial(t, cs[:2]...), 0
	eventually(t, "leadership has moved 30 times", func() bool {
		for i, from := range cs {
			if (i < 2 || !embedded.IsClosed(blind.Done())) &&
				c.MoveLeader(t.Context(), from.ClientURL, ready[(i+1)%2].MemberID) == nil {
				moves++
			}
		}
		return moves >= 30
	})
	endsUnsupported(t, blind, "diverged data")
	for _, ch := range children {
		kill(t, ch) // fails if it has ended
	}
}
