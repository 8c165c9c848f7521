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
	firstSnapshot = 10 * time.Minute
	// recheckInterval is the longest time after which a board that keeps snapshots looks again whether one is due,
	// dutyLook the time after which any other looks whether it is to keep some now.
	recheckInterval = 10 * time.Minute
	idleInterval    = 10 * time.Second
	// copyRate is how fast data is copied, in bytes a second, so that the cluster's clients do not notice.
	copyRate = 8 << 20
)

// Run takes snapshots when they are due, until ctx ends.
func (k *Service) Run(ctx context.Context) {
	if err := k.store.Tidy(ctx); err != nil {
		k.log.Warn().Err(err).Msg("what is left of an interrupted snapshot could not be removed; the next one tries " +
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
		timer.Reset(k.takeIfDue(ctx))
	}
}

// takeIfDue takes a snapshot if one is due, and returns when to look again.
func (k *Service) takeIfDue(ctx context.Context) time.Duration {
	k.mu.Lock()
	d, taken := k.config, k.taken
	if k.takenOf != d.Target.Cluster {
		taken = time.Time{}
	}
	k.mu.Unlock()
	if d.Slot < 0 && d.To != "" && (k.copied() || k.store.Medium(d.To) == nil) {
		d.Slot = d.Keepers // where the medium is, it is used; where it was, its owner must hear that it is gone
	}
	if d.Slot < 0 {
		k.setWarning("") // it is another board's matter now
	}
	if d.Every == 0 || d.Slot < 0 || len(d.Target.Endpoints) == 0 {
		return idleInterval
	}
	last := k.lastOf(d.Target.Cluster)
	if left := dueIn(d, last, k.started, taken, time.Now()); left > 0 {
		return min(left, recheckInterval)
	}
	if last.Verified() && k.revision(ctx, d.Target) == last.Revision {
		return min(d.Every, recheckInterval)
	}
	s, err := k.Take(ctx, copyRate)
	k.noteResult(s, err)
	if err == nil && snapshots.ForLong(s) {
		if _, err := k.Rehearse(ctx, s.Name); err != nil {
			k.log.Warn().Err(err).Str("snapshot", s.Name).Msg("could not prove that this snapshot can be restored; " +
				"try it with `agent snapshot rehearse`")
		}
	}
	return min(d.Every, recheckInterval)
}

// dueIn returns how long to wait until the next snapshot. The board's clock may be wrong, so after a restart the age of
// the last one counts only if it is between 0 and d.every.
func dueIn(d Config, last control.Snapshot, started, taken, now time.Time) time.Duration {
	if !taken.IsZero() {
		return d.Every - now.Sub(taken)
	}
	if age := now.Round(0).Sub(last.Taken); age >= 0 && age < d.Every {
		return d.Every - age
	}
	// Keepers start at different times, so that the newest snapshot in the fleet is younger than one interval.
	return min(firstSnapshot, d.Every) + d.Every*time.Duration(d.Slot)/time.Duration(d.Keepers) - now.Sub(started)
}

// errCopyFailed comes with a snapshot that was taken.
var errCopyFailed = errors.New("the snapshot was taken, and its copy on another medium failed")

// Take takes a snapshot now.
func (k *Service) Take(ctx context.Context, pace int) (control.Snapshot, error) {
	k.mu.Lock()
	d := k.config
	k.mu.Unlock()
	if len(d.Target.Endpoints) == 0 {
		return control.Snapshot{}, errors.New("no member of the cluster answers")
	}
	// A member or a disk that hangs must not keep the next one from being taken.
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	s, err := k.store.Take(ctx, k.source(d, pace))
	if err == nil {
		s.Copied, err = k.copy(ctx, d, s)
	}
	k.reload()
	if s.Name != "" {
		k.mu.Lock()
		k.taken, k.takenOf = time.Now(), s.Cluster
		k.mu.Unlock()
		k.log.Info().Str("snapshot", s.Name).Str("from", s.From).Int64("bytes", s.Packed).Bool("verified",
			s.Verified()).
			Msg("a snapshot of the cluster's data was taken")
	}
	return s, err
}

// copy copies a snapshot to the medium that the profile names. The profile is the same on boards that have no such
// medium: nothing is wrong there, unless there was one before.
func (k *Service) copy(ctx context.Context, d Config, s control.Snapshot) (path string, err error) {
	if d.To == "" {
		return "", nil
	}
	had := k.copied()
	path, err = k.store.CopyTo(ctx, s, d.To, d.Name)
	switch {
	case err == nil, errors.Is(err, fs.ErrNotExist) && !had:
		return path, nil
	}
	return "", fmt.Errorf("%w: snapshot %s: %w", errCopyFailed, s.Name, err)
}

// Rehearse proves that a snapshot can be restored.
func (k *Service) Rehearse(ctx context.Context, name string) (control.Snapshot, error) {
	k.mu.Lock()
	d := k.config
	k.mu.Unlock()
	if err := checkMemory(k.SizeOf(name)); err != nil {
		return control.Snapshot{}, err
	}
	defer k.reload()
	return k.store.Rehearse(ctx, name, k.reader, d.Server)
}

// noteResult keeps what is wrong with the snapshots that this board takes by itself. Who orders one reads it there and then.
func (k *Service) noteResult(s control.Snapshot, err error) {
	trouble := ""
	switch {
	case errors.Is(err, context.Canceled):
		return
	case errors.Is(err, errCopyFailed):
		trouble = err.Error()
	case err != nil:
		trouble = "taking a snapshot, or removing old ones, failed: " + err.Error()
	case len(s.Differ) > 0:
		trouble = fmt.Sprintf("snapshot %s was taken from %s; other data at its revision %d is on %s: compare the "+
			"members with `agent etcdctl endpoint hashkv --cluster`",
			s.Name, s.From, s.Revision, strings.Join(s.Differ, " and "))
	}
	k.setWarning(trouble)
}
