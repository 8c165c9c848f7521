package backup

import (
	"context"
	"strings"
	"time"

	"muster/agent/dumps"
	"muster/agent/internal/wake"
	"muster/agent/snapshots"
	"muster/internal/problem"
)

// lastDumpRetry is the longest pause between attempts that fail, if each of them dumps the whole database.
const lastDumpRetry = 4 * time.Hour

// runDumpCopies keeps a copy of this board's daily dump on the backup medium until ctx ends. It has a courier of its own,
// so that no snapshot waits for a dump.
func (s *Service) runDumpCopies(ctx context.Context) {
	courier := snapshots.Courier{Argv: s.medium.courier.Argv, Patience: mediumPatience}
	type attempt struct {
		daily      dumps.Daily
		to, mounts string
	}
	var last attempt
	var next time.Time
	var retry time.Duration
	for wake.Sleep(ctx, mediumPoll) {
		cfg := s.currentConfig()
		if medium := s.medium.last(); cfg.To == "" || cfg.Database.Daily.Made.IsZero() || !medium.Mounted || medium.hangs() {
			s.medium.dumpFailure.Store(nil) // the snapshots' warning says what is wrong with the medium
			last = attempt{}
			continue
		}
		now := attempt{cfg.Database.Daily, cfg.To, mountsAbove(cfg.To)}
		if now == last && time.Now().Before(next) || now.mounts == last.mounts && courier.Stuck() {
			continue
		}
		if now != last {
			retry = 0
		}
		last = now
		if err := s.copyDump(ctx, &courier, cfg); err != nil {
			s.medium.dumpFailure.Store(&err)
			if retry = min(max(2*retry, time.Minute), lastDumpRetry); !now.daily.TooLarge {
				retry = min(retry, recheckInterval)
			}
			next = time.Now().Add(retry)
			continue
		}
		s.medium.dumpFailure.Store(nil)
		next = time.Now().Add(recheckInterval)
	}
}

func (s *Service) copyDump(ctx context.Context, courier *snapshots.Courier, cfg Config) error {
	daily, began := cfg.Database.Daily, time.Now()
	delivery, err := courier.DeliverDump(ctx, s.store, daily.Made, s.lastTaken(cfg.Target.Cluster).Packed, cfg.To, cfg.Name)
	if delivery.Path == "" || delivery.Local != "" { // a copy on the board's own disks is not external
		return err
	}
	if delivery.New {
		s.log.Info().Str("path", delivery.Path).Msg("a dump of PostgreSQL was copied to the backup storage")
		if daily.TooLarge {
			daily.Made = began
		}
	}
	s.record.update(cfg.Target.Cluster, s.clock.now(), delivery.New, func(m *Summary) {
		if delivery.New || m.Dumps.Medium.Board == "" {
			cfg.note(&m.Dumps.Medium, time.Since(daily.Made))
		}
	})
	return err
}

// dumpCopyWarning describes why the last attempt to copy a dump has failed.
func (m *medium) dumpCopyWarning(to string) problem.Problem {
	err := m.dumpFailure.Load()
	if err == nil {
		return problem.Problem{}
	}
	return problem.Medium.Found("copying a dump of PostgreSQL to " + to + " failed: " + strings.ReplaceAll((*err).Error(), "\n", ", ")).
		Briefly("dumps of PostgreSQL are not being copied to external storage").Because(problem.DumpCopyFails.Remedy())
}
