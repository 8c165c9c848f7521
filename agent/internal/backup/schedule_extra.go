package backup

import (
	"context"
	"time"

	"golang.org/x/time/rate"

	"muster/agent/control"
	"muster/agent/snapshots"
)

// A change of the fleet's access or settings does not raise etcd's revision, so the schedule would not notice it. But a
// recovery from an earlier snapshot would accept a revoked certificate, lock a new application out, or end the external
// copies. All such changes show in the manifest, so a keeper takes an extra snapshot when that has changed.

const (
	// extraPoll is how often the manifest is compared. It must have stayed the same for that long, so that the command
	// which changed it has finished, and one snapshot covers a series of commands.
	extraPoll = 5 * time.Second
	// After extraBurst extra snapshots in a row, the next ones are extraInterval apart.
	extraBurst    = 6
	extraInterval = 5 * time.Minute
)

// runExtraSnapshots takes extra snapshots until ctx ends.
func (s *Service) runExtraSnapshots(ctx context.Context) {
	ticker := time.NewTicker(extraPoll)
	defer ticker.Stop()
	limiter := rate.NewLimiter(rate.Every(extraInterval), extraBurst)
	previous := ""
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		cfg := s.scheduleConfig()
		if !cfg.takesSnapshots() {
			continue
		}
		manifest := cfg.newManifest()
		digest := snapshots.ManifestDigest(manifest.Encode())
		settled := digest == previous
		previous = digest
		if !settled || !outdated(s.lastTaken(cfg.Target.Cluster), digest, manifest.Revoked) {
			continue
		}
		// An attempt without a quorum would only use up the limit.
		if limiter.Tokens() < 1 || s.revision(ctx, cfg.Target) == 0 || !limiter.Allow() {
			continue
		}
		source := s.source(cfg, copyRate)
		source.Extra = true
		s.noteResult(s.take(ctx, cfg, source))
	}
}

// outdated reports whether a board's last snapshot lacks the present manifest. Until it has a snapshot of this cluster,
// only revocations cannot wait for the schedule: the newest backup may be that of an earlier cluster.
func outdated(last control.Snapshot, digest string, revoked int) bool {
	if last.Name == "" {
		return revoked > 0
	}
	return last.ManifestDigest != digest
}
