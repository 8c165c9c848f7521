package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"muster/agent/control"
	"muster/agent/snapshots"
)

const (
	// firstSnapshot is how long after its start an agent takes the first snapshot, unless it keeps a young one.
	firstSnapshotDelay = 10 * time.Minute
	// recheckInterval is the longest time after which a board that keeps snapshots looks again whether one is due,
	// dutyLook the time after which any other looks whether it is to keep some now.
	recheckInterval = 10 * time.Minute
	idleInterval    = 10 * time.Second
	// copyRate is how fast data is copied, in bytes a second, so that the cluster's clients do not notice.
	copyRate = 8 << 20
)

// Run takes snapshots when they are due, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	if err := s.store.Tidy(ctx); err != nil {
		s.log.Warn().Err(err).Msg("what is left of an interrupted snapshot could not be removed; the next one tries " +
			"again")
	}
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

// takeIfDue takes a snapshot if one is due, and returns when to look again.
func (s *Service) takeIfDue(ctx context.Context) time.Duration {
	s.mu.Lock()
	cfg, taken := s.config, s.taken
	if s.takenOf != cfg.Target.Cluster {
		taken = time.Time{}
	}
	s.mu.Unlock()
	if cfg.Slot < 0 && cfg.To != "" && (s.copied() || s.store.Medium(cfg.To) == nil) {
		cfg.Slot = cfg.Keepers // where the medium is, it is used; where it was, its owner must hear that it is gone
	}
	if cfg.Slot < 0 {
		s.setWarning("") // it is another board's matter now
	}
	if cfg.Every == 0 || cfg.Slot < 0 || len(cfg.Target.Endpoints) == 0 {
		return idleInterval
	}
	last := s.lastOf(cfg.Target.Cluster)
	if left := dueIn(cfg, last, s.started, taken, time.Now()); left > 0 {
		return min(left, recheckInterval)
	}
	if last.Verified() && s.revision(ctx, cfg.Target) == last.Revision {
		return min(cfg.Every, recheckInterval)
	}
	snap, err := s.Take(ctx, copyRate)
	s.noteResult(snap, err)
	if err == nil && snapshots.ForLong(snap) {
		if _, err := s.Rehearse(ctx, snap.Name); err != nil {
			s.log.Warn().Err(err).Str("snapshot", snap.Name).Msg("could not prove that this snapshot can be restored; " +
				"try it with `agent snapshot rehearse`")
		}
	}
	return min(cfg.Every, recheckInterval)
}

// dueIn returns how long to wait until the next snapshot. The board's clock may be wrong, so after a restart the age of
// the last one counts only if it is between 0 and d.every.
func dueIn(cfg Config, last control.Snapshot, started, taken, now time.Time) time.Duration {
	if !taken.IsZero() {
		return cfg.Every - now.Sub(taken)
	}
	if age := now.Round(0).Sub(last.Taken); age >= 0 && age < cfg.Every {
		return cfg.Every - age
	}
	// Keepers start at different times, so that the newest snapshot in the fleet is younger than one interval.
	return min(firstSnapshotDelay, cfg.Every) + cfg.Every*time.Duration(cfg.Slot)/time.Duration(cfg.Keepers) - now.Sub(started)
}

// errCopyFailed comes with a snapshot that was taken.
var errCopyFailed = errors.New("the snapshot was taken, and its copy on another medium failed")

// Take takes a snapshot now.
func (s *Service) Take(ctx context.Context, rate int) (control.Snapshot, error) {
	s.mu.Lock()
	cfg := s.config
	s.mu.Unlock()
	if len(cfg.Target.Endpoints) == 0 {
		return control.Snapshot{}, errors.New("no member of the cluster answers")
	}
	// A member or a disk that hangs must not keep the next one from being taken.
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	snap, err := s.store.Take(ctx, s.source(cfg, rate))
	if err == nil {
		snap.Copied, err = s.copy(ctx, cfg, snap)
	}
	s.reload()
	if snap.Name != "" {
		s.mu.Lock()
		s.taken, s.takenOf = time.Now(), snap.Cluster
		s.mu.Unlock()
		s.log.Info().Str("snapshot", snap.Name).Str("from", snap.From).Int64("bytes", snap.Packed).Bool("verified",
			snap.Verified()).
			Msg("a snapshot of the cluster's data was taken")
	}
	return snap, err
}

// copy copies a snapshot to the medium that the profile names. The profile is the same on boards that have no such
// medium: nothing is wrong there, unless there was one before.
func (s *Service) copy(ctx context.Context, cfg Config, snap control.Snapshot) (path string, err error) {
	if cfg.To == "" {
		return "", nil
	}
	had := s.copied()
	path, err = s.store.CopyTo(ctx, snap, cfg.To, cfg.Name)
	switch {
	case err == nil, errors.Is(err, fs.ErrNotExist) && !had:
		return path, nil
	}
	return "", fmt.Errorf("%w: snapshot %s: %w", errCopyFailed, snap.Name, err)
}

// Rehearse proves that a snapshot can be restored.
func (s *Service) Rehearse(ctx context.Context, name string) (control.Snapshot, error) {
	s.mu.Lock()
	cfg := s.config
	s.mu.Unlock()
	if err := checkMemory(s.SizeOf(name)); err != nil {
		return control.Snapshot{}, err
	}
	defer s.reload()
	return s.store.Rehearse(ctx, name, s.reader, cfg.Server)
}

// noteResult keeps what is wrong with the snapshots that this board takes by itself. Who orders one reads it there and then.
func (s *Service) noteResult(snap control.Snapshot, err error) {
	warning := ""
	switch {
	case errors.Is(err, context.Canceled):
		return
	case errors.Is(err, errCopyFailed):
		warning = err.Error()
	case err != nil:
		warning = "taking a snapshot, or removing old ones, failed: " + err.Error()
	case len(snap.Differ) > 0:
		warning = fmt.Sprintf("snapshot %s was taken from %s; other data at its revision %d is on %s: compare the "+
			"members with `agent etcdctl endpoint hashkv --cluster`",
			snap.Name, snap.From, snap.Revision, strings.Join(snap.Differ, " and "))
	}
	s.setWarning(warning)
}
