package backup

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/internal/plain"
	"muster/internal/problem"
)

const (
	// firstSnapshotDelay is how long the first keeper waits after a start, unless a recent snapshot is stored.
	firstSnapshotDelay = 10 * time.Minute
	// recheckInterval is the longest that a keeper waits before it checks again whether a snapshot is due.
	recheckInterval = 10 * time.Minute
	// idleInterval is how often any other board checks whether it has become a keeper.
	idleInterval = 10 * time.Second
	// copyRate limits scheduled snapshots, in bytes per second, so that the cluster's clients do not notice them.
	copyRate = 8 << 20
)

// Run takes snapshots when they are due, copies them to the medium and follows the fleet's backups, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var others sync.WaitGroup
	defer others.Wait()
	others.Go(func() { s.runExternalCopies(ctx) })
	others.Go(func() { s.runDumpCopies(ctx) })
	others.Go(func() { s.follow(ctx) })
	if err := s.store.Tidy(ctx); err != nil {
		s.log.Warn().Err(err).Msg("could not remove the files of an interrupted snapshot, will retry at the next snapshot")
	}
	s.reload()
	s.completeRescues(ctx)
	others.Go(func() { s.runExtraSnapshots(ctx) })
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		timer.Reset(s.takeIfDue(ctx))
	}
}

// Take takes a snapshot now and copies it to the backup medium, if there is one. rate is in bytes per second; 0 is
// unlimited.
func (s *Service) Take(ctx context.Context, rate int) (control.Snapshot, error) {
	cfg := s.currentConfig()
	source := s.source(cfg, rate)
	source.Kind = control.SnapshotRequested
	snap, err := s.take(ctx, cfg, source)
	if err == nil && cfg.To != "" {
		snap.Copied, err = s.copyNow(ctx, cfg, snap)
	}
	return snap, err
}

// take takes a snapshot into this board's store.
func (s *Service) take(ctx context.Context, cfg Config, source snapshots.Source) (control.Snapshot, error) {
	if len(cfg.Target.Endpoints) == 0 {
		return control.Snapshot{}, errors.New("cannot reach any etcd member")
	}
	// A hanging member or disk must not block later snapshots.
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	snap, err := s.store.Take(ctx, source)
	if snap.Verified() {
		s.record.noteSnapshot(cfg, snap, s.clock.now())
	}
	s.reload()
	if snap.Name != "" && snap.Scheduled() {
		s.record.endWait()
		s.mu.Lock()
		s.taken, s.takenOf = time.Now(), snap.Cluster
		s.mu.Unlock()
	}
	if snap.Name != "" {
		s.log.Info().Str("snapshot", snap.Name).Str("from", snap.From).Int64("bytes", snap.Packed).
			Bool("verified", snap.Verified()).Msg("a snapshot of the cluster's data was taken")
	}
	return snap, err
}

// Rehearse proves that a snapshot can be restored, by starting a temporary server from it.
func (s *Service) Rehearse(ctx context.Context, name string) (control.Snapshot, error) {
	cfg := s.currentConfig()
	if err := checkMemory(s.DataSizeOf(name)); err != nil {
		return control.Snapshot{}, err
	}
	defer s.reload()
	return s.store.Rehearse(ctx, name, s.reader, cfg.Server)
}

// scheduleConfig returns the configuration by which this board schedules snapshots.
func (s *Service) scheduleConfig() Config {
	cfg := s.currentConfig()
	if cfg.To != "" && (s.copied() || s.medium.last().Mounted) {
		// A board that has or had the backup medium takes snapshots too, and does not wait for the keepers' time slots.
		cfg.Slot = 0
	}
	return cfg
}

// takesSnapshots reports whether this board takes snapshots without being asked.
func (c Config) takesSnapshots() bool {
	return c.Every != 0 && c.Slot >= 0 && len(c.Target.Endpoints) > 0
}

// takeIfDue takes a snapshot if one is due, and returns the time until the next check.
func (s *Service) takeIfDue(ctx context.Context) time.Duration {
	cfg := s.scheduleConfig()
	s.mu.Lock()
	taken := s.taken
	if s.takenOf != cfg.Target.Cluster {
		taken = time.Time{}
	}
	s.mu.Unlock()
	if cfg.Slot < 0 {
		s.setWarning(problem.Problem{}) // other boards take the snapshots now
	}
	if !cfg.takesSnapshots() {
		return idleInterval
	}
	last := s.lastScheduled(cfg.Target.Cluster)
	left, recent := dueIn(cfg, last, taken, time.Now())
	if recent {
		s.record.endWait()
	} else {
		left = s.record.waitLeft(cfg.firstDelay(), time.Since(s.started), s.clock.now())
	}
	if left > 0 {
		return min(left, recheckInterval)
	}
	if last.Verified() && s.revision(ctx, cfg.Target) == last.Revision && s.reverify(ctx, last, cfg.Every) {
		s.record.endWait()
		return min(cfg.Every, recheckInterval)
	}
	snap, err := s.take(ctx, cfg, s.source(cfg, copyRate))
	s.noteResult(snap, err)
	// etcd's restore syncs the whole database at once, and a member's log would wait behind it.
	if err == nil && snapshots.ForLong(snap) && cfg.Member == "" {
		if _, err := s.Rehearse(ctx, snap.Name); err != nil {
			s.log.Warn().Err(err).Str("snapshot", snap.Name).
				Msg("the test restore of this snapshot did not succeed. The cluster is not affected. Repeat the test " +
					"with `agent snapshot rehearse` on this board")
		}
	}
	return min(cfg.Every, recheckInterval)
}

// lastScheduled returns a cluster's newest scheduled snapshot, or the zero value. No other kind can stand in for it,
// because only the scheduled ones are kept for weeks.
func (s *Service) lastScheduled(cluster string) control.Snapshot {
	return s.latest(func(snap control.Snapshot) bool { return snap.Cluster == cluster && snap.Scheduled() })
}

// reverify reads a snapshot again, at most once per interval. While the data does not change no other is taken, so it
// could rot unnoticed.
func (s *Service) reverify(ctx context.Context, snap control.Snapshot, interval time.Duration) bool {
	if !s.reread.IsZero() && time.Since(s.reread) < interval {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	if _, err := s.Verify(ctx, snap.Name); err != nil {
		if !errors.Is(ctx.Err(), context.Canceled) {
			s.log.Warn().Err(err).Str("snapshot", snap.Name).Msg("the newest snapshot failed verification, taking a " +
				"new one. If this repeats, check this board's disk")
		}
		return false
	}
	s.reread = time.Now()
	return true
}

// dueIn returns the time until the next snapshot, if there is a recent one to go by. The board's clock may be wrong, so
// after a restart the age of the last snapshot counts only if it is between 0 and cfg.Every.
func dueIn(cfg Config, last control.Snapshot, taken, now time.Time) (left time.Duration, recent bool) {
	if !taken.IsZero() {
		return cfg.Every - now.Sub(taken), true
	}
	age := now.Round(0).Sub(last.Taken)
	return cfg.Every - age, age >= 0 && age < cfg.Every
}

// firstDelay returns how long a keeper without a recent snapshot waits. It staggers the keepers, so that the fleet's
// newest snapshot is younger than one interval.
func (c Config) firstDelay() time.Duration {
	return min(firstSnapshotDelay, c.Every) + c.Every*time.Duration(c.Slot)/time.Duration(c.Keepers)
}

// noteResult sets or clears the warning after a scheduled snapshot. A requested snapshot needs no warning, because its
// caller gets the result.
func (s *Service) noteResult(snap control.Snapshot, err error) {
	var warning problem.Problem
	switch {
	case errors.Is(err, context.Canceled):
		return
	case err != nil:
		warning = problem.SnapshotFailed.Found("could not take a snapshot or remove old snapshots: " +
			plain.Error(err.Error()))
	case len(snap.Differ) > 0:
		warning = problem.SnapshotFailed.Found(fmt.Sprintf("snapshot %s was taken from %s, but its data at revision "+
			"%d differs from the data on %s", snap.Name, snap.From, snap.Revision, strings.Join(snap.Differ, " and "))).
			Because(problem.VotersDiffer.Remedy())
	}
	s.setWarning(warning)
}
