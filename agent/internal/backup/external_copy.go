package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/internal/problem"
)

const (
	// mediumPatience is how long the medium may take for one step, such as spinning up or syncing a megabyte.
	mediumPatience = 20 * time.Second
	// mediumPoll is how often the mount table and the store are compared with those of the last visit.
	mediumPoll = 2 * time.Second
)

// medium is this board's view of backup.to.
type medium struct {
	visiting chan struct{} // holds a value during a visit, and guards courier and mounts
	courier  snapshots.Courier
	mounts   string // the mounts above backup.to at the last visit
	visited  atomic.Pointer[visit]
	// dumpFailure is nil unless the last attempt to copy a dump has failed.
	dumpFailure atomic.Pointer[error]
}

// visit is the result of the last look at the medium. The zero value says that there was none.
type visit struct {
	snapshots.Delivery
	err      error
	at       time.Time
	snapshot string // that was to be copied
}

func (v visit) hangs() bool { return errors.Is(v.err, snapshots.ErrHangs) }

// open prepares the courier. child is the command of the agent's other child processes, which begins with its program.
func (m *medium) open(child []string) {
	m.visiting = make(chan struct{}, 1)
	m.courier.Patience = mediumPatience
	if len(child) > 0 {
		m.courier.Argv = []string{child[0], "snapshot", "courier"}
	}
	m.visited.Store(&visit{})
}

func (m *medium) last() visit { return *m.visited.Load() }

// runExternalCopies keeps a copy of the newest snapshot on the backup medium until ctx ends. A medium that is mounted
// late gets its copy without waiting for a new snapshot.
func (s *Service) runExternalCopies(ctx context.Context) {
	ticker := time.NewTicker(mediumPoll)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if cfg := s.currentConfig(); cfg.To != "" && cfg.Target.Cluster != "" {
			s.visit(ctx, cfg, s.lastTaken(cfg.Target.Cluster), false)
		}
	}
}

// lastTaken returns the newest snapshot that this board took of a cluster, or the zero value.
func (s *Service) lastTaken(cluster string) control.Snapshot {
	return s.latest(func(snap control.Snapshot) bool { return snap.Cluster == cluster && snap.Voters > 0 })
}

// copyNow copies a requested snapshot to the medium. All boards share the profile, so a missing directory is an error
// only on a board that has had the medium before.
func (s *Service) copyNow(ctx context.Context, cfg Config, snap control.Snapshot) (path string, err error) {
	v := s.visit(ctx, cfg, snap, true)
	if v.err == nil || v.Missing && !s.copied() {
		return v.Path, nil
	}
	return "", fmt.Errorf("snapshot %s was taken, but could not be copied to backup.to: %w", snap.Name,
		v.err)
}

// visit sends the courier to the medium if that is requested or due, and returns the latest result.
func (s *Service) visit(ctx context.Context, cfg Config, snap control.Snapshot, requested bool) visit {
	m := &s.medium
	select {
	case m.visiting <- struct{}{}:
		defer func() { <-m.visiting }()
	case <-ctx.Done():
		return visit{err: ctx.Err()}
	}
	last, mounts := m.last(), mountsAbove(cfg.To)
	switch {
	case mounts != m.mounts:
	case last.hangs():
		// A second child would only get stuck beside the first.
		if m.courier.Stuck() || !requested && time.Since(last.at) < mediumPatience {
			return last
		}
	case !requested && time.Since(last.at) < recheckInterval && (snap.Name == last.snapshot || !last.Mounted):
		return last
	}
	var v visit
	for _, due := range dueCopies(s.lastScheduled(cfg.Target.Cluster), snap) {
		v = visit{snapshot: snap.Name}
		v.Delivery, v.err = m.courier.Deliver(ctx, s.store, due, cfg.To, cfg.Name)
		if ctx.Err() != nil {
			return v
		}
		if v.Path != "" && v.Path != due.Copied {
			// The copy is good without this note.
			_ = s.store.NoteCopy(ctx, due.Name, v.Path)
			s.reload()
		}
		if v.hangs() || !v.Mounted {
			break
		}
	}
	s.record.update(cfg.Target.Cluster, s.clock.now(), true, func(summary *Summary) {
		switch known := summary.Medium; {
		case v.Local != "": // the owner may rely on this copy, but it is not external
		case v.Path != "" && snap.Verified() && (v.New || snap.Revision > known.Revision):
			summary.Medium = known.merge(cfg.made(summary, snap.Revision))
		case v.Mounted && known.Board == "":
			summary.Medium = cfg.made(summary, 0)
		}
	})
	v.at, m.mounts = time.Now(), mounts
	m.visited.Store(&v)
	return v
}

// dueCopies returns the snapshots that a visit copies, in order. The last scheduled one goes first if a newer snapshot
// has overtaken it, because the medium would otherwise have a gap in its history.
func dueCopies(scheduled, newest control.Snapshot) []control.Snapshot {
	if scheduled.Name == "" || scheduled.Copied != "" || scheduled.Name == newest.Name {
		return []control.Snapshot{newest}
	}
	return []control.Snapshot{scheduled, newest}
}

// mountsAbove returns the lines of the mount table whose mount points hold dir. Reading the table touches no medium.
// A mount that is reached through a link is not found, and is noticed at the next regular visit.
func mountsAbove(dir string) string {
	table, _ := os.ReadFile("/proc/self/mountinfo") // without it, there are only the regular visits
	var above strings.Builder
	for line := range strings.Lines(string(table)) {
		// See proc_pid_mountinfo(5).
		if fields := strings.Fields(line); len(fields) > 4 &&
			strings.HasPrefix(dir+"/", strings.ReplaceAll(fields[4], `\040`, " ")+"/") {
			above.WriteString(line)
		}
	}
	return above.String()
}

// mediumWarning describes why snapshots do not reach the medium. fleet is the fleet's newest backup on a medium, and
// copied says that this board has made copies. A board without a medium is well as long as another has one.
func mediumWarning(v visit, fleet Point, cfg Config, copied, settled bool) problem.Problem {
	switch {
	case cfg.To == "":
	case v.Local != "":
		// Also if the copy failed, because write access or more room would not make it external.
		fault := cfg.To + " (backup.to) is " + v.Local + ", so copies there do not count as external backups"
		if v.err != nil {
			fault += ". The last copy also failed"
		}
		return problem.Medium.Found(fault)
	case v.err == nil:
	case v.hangs():
		return problem.Medium.Found("the backup storage at " + cfg.To + " is not responding, so snapshots are not " +
			"being copied off this board").
			Because(problem.MediumHangs.Remedy())
	case v.Mounted:
		return problem.Medium.Found("copying a snapshot to " + cfg.To + " failed: " +
			strings.ReplaceAll(v.err.Error(), "\n", ", ")).Because(problem.MediumRefuses.Remedy())
	case copied || fleet.Board == cfg.Board:
		return v.unreached(cfg.To, "nothing is mounted at "+cfg.To+" any more (backup.to)")
	case settled && fleet.Board == "":
		return v.unreached(cfg.To, "nothing is mounted at "+cfg.To+" (backup.to), and the storage has not "+
			"been found on any board, so snapshots are not being copied to external storage")
	}
	return problem.Problem{}
}

// unreached describes a visit that has not found the medium. absence is the fault if the medium is known to be absent.
func (v visit) unreached(dir, absence string) problem.Problem {
	if v.Absent {
		return problem.Medium.Found(absence).Because(problem.MediumMissing.Remedy())
	}
	p := problem.Medium.Found("the agent cannot check the backup storage at " + dir + " (backup.to): " + v.err.Error())
	if v.Denied {
		return p.Because(problem.MediumDenied.Remedy(dir))
	}
	return p.Because(problem.MediumUnreadable.Remedy())
}
