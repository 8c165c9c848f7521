package backup

import (
	"context"
	"fmt"
	"io"
	"time"

	"muster/agent/control"
	"muster/agent/dumps"
	"muster/bootstrap"
	"muster/internal/problem"
)

const (
	// followInterval is how often the cluster's revision is taken from the monitor, which reads it less often.
	followInterval = time.Second
	// saveRetry is the wait after backups.json could not be written.
	saveRetry = 10 * time.Minute
	// settling is how long a board listens to the others before it warns of what none of them has.
	settling = 10 * time.Second
	// restarting is how long the snapshots of a board that is gone still count for warnings.
	restarting = 10 * time.Minute
)

// Fleet holds the facts about the other boards that backups depend on.
type Fleet struct {
	Kept  int64 // revision of the newest verified snapshot that another board keeps; 0: none
	Alone bool  // the fleet has one board

	Voters bootstrap.Capacity
}

// FleetOf reads those facts from the boards' gossip metadata.
func FleetOf(s bootstrap.State) Fleet {
	f := Fleet{Alone: len(s.Peers) == 0 && s.Want.Boards == 1, Voters: bootstrap.CapacityOf(s)}
	for _, p := range s.Peers {
		if p.Alive || s.Now.Sub(p.Since) < restarting {
			f.Kept = max(f.Kept, p.Snapshot)
		}
	}
	return f
}

// follow compares the backup summary with the cluster's revision and extends the timeline, until ctx ends.
func (s *Service) follow(ctx context.Context) {
	ticker := time.NewTicker(followInterval)
	defer ticker.Stop()
	defer s.timeline.save()
	var daily *dumps.Daily
	for failed := (time.Time{}); ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		cfg, now := s.currentConfig(), s.clock.now()
		if cfg.Target.Cluster == "" {
			continue
		}
		seen := cfg.Monitor.Revision()
		if seen.Cluster == cfg.Target.Cluster {
			// The uptime is read last, so that a sample is never dated too early.
			ago := time.Since(seen.At)
			s.timeline.add(cfg.RunDir, now.Boot, seen.Cluster, seen.Number, s.clock.now().Up-ago)
		} else {
			seen.Number = 0
		}
		s.record.update(cfg.Target.Cluster, now, false, func(m *Summary) {
			s.recordKept(m, cfg, now)
			m.observe(seen.Number)
			cfg.observeDumps(&m.Dumps, daily, now.Wall)
		})
		if cfg.Database.Reported {
			daily = &cfg.Database.Daily
		}
		if time.Since(failed) < saveRetry {
			continue
		}
		if err := s.record.save(now); err != nil {
			failed = time.Now()
			s.log.Warn().Err(err).Msg("could not save the times of the last backups, will retry. The backups " +
				"themselves are not affected. If this repeats, check this board's disk")
		}
	}
}

// kept returns the revision of the fleet's newest verified snapshot.
func (s *Service) kept(cfg Config) int64 { return max(cfg.Fleet.Kept, s.Newest(cfg.Target.Cluster)) }

// recordKept adds a point for the fleet's newest snapshot if there is none, because the stored summary may lack it.
func (s *Service) recordKept(m *Summary, cfg Config, now instant) {
	kept := s.kept(cfg)
	k := m.snapshot(kept)
	for _, snap := range s.List() {
		if k.Board == "" && snap.Cluster == m.Cluster && snap.Revision == kept && snap.Verified() &&
			snap.Taken.Year() >= firstYear && snap.Taken.Before(now.Wall) {
			k.Board, k.Name, k.Age, k.Guessed = cfg.Board, cfg.Name, now.Wall.Sub(snap.Taken), true
		}
	}
	m.addSnapshot(k, kept)
}

// Hear merges the backup summary of another board.
func (s *Service) Hear(o Summary) { s.record.hear(o, s.kept(s.currentConfig()), s.clock.now()) }

// Outgoing returns the backup summary for gossip if it needs renewing, and whether the other boards are to get it at
// once.
func (s *Service) Outgoing() (m Summary, renewed, news bool) { return s.record.offer(s.clock.now()) }

// Read writes a stored snapshot as etcd's own file.
func (s *Service) Read(name string, to io.Writer) error { return s.store.Read(name, to) }

// NoteExport records an export that has succeeded on this board, or with the zero value that no more are expected.
func (s *Service) NoteExport(e control.Export) error {
	cfg := s.currentConfig()
	if cfg.Target.Cluster == "" || e.Revision > 0 && e.Cluster != cfg.Target.Cluster {
		return fmt.Errorf("the export does not count as a backup of this board's cluster, because this board is not "+
			"in cluster %q", e.Cluster)
	}
	s.record.update(cfg.Target.Cluster, s.clock.now(), true, func(m *Summary) { cfg.noteExport(m, e) })
	return nil
}

func (c Config) noteExport(m *Summary, e control.Export) {
	if e.Revision > 0 && e.Revision >= m.Export.Revision {
		m.Export = c.made(m, e.Revision)
	} else if m.Export.Board != "" {
		m.Export.Serial++
	}
	m.Export.WarnAfter = e.WarnAfter
	if e == (control.Export{}) {
		m.Export.WarnAfter = control.NoMoreExports
	}
}

// Age describes the fleet's newest backups, or returns nil without a cluster. kept is the revision of the newest
// snapshot, and present the cluster's, or 0 if it was not read just now.
func (s *Service) Age(kept, present int64) *control.BackupAge {
	cfg := s.currentConfig()
	if cfg.Target.Cluster == "" {
		return nil
	}
	if seen := cfg.Monitor.Revision(); seen.Cluster == cfg.Target.Cluster {
		present = max(present, seen.Number)
	}
	return new(age(s.record.read(cfg.Target.Cluster, s.clock.now()), cfg, kept, present))
}

// lagLimit returns how long a change may wait for a snapshot, or 0 if none are scheduled. It allows for one that fails,
// and for the keepers' delay after a start.
func (c Config) lagLimit() time.Duration {
	if c.Every == 0 {
		return 0
	}
	return 2*c.Every + firstSnapshotDelay + 2*recheckInterval
}

func age(m Summary, cfg Config, kept, present int64) control.BackupAge {
	newest, limit := m.Medium, m.Export.WarnAfter
	if cfg.To != "" {
		limit = max(limit, cfg.lagLimit())
	}
	exported := m.Export.Revision > m.Medium.Revision ||
		m.Export.Revision > 0 && m.Export.Revision == m.Medium.Revision && m.Export.Age < m.Medium.Age
	if exported {
		newest = m.Export
	}
	export := m.Export.freshness(m.Export.WarnAfter, present)
	if m.Export.WarnAfter == control.NoMoreExports {
		export.Limit = new(int64)
	}
	return control.BackupAge{Snapshot: m.snapshot(kept).freshness(cfg.lagLimit(), present),
		Copy: newest.freshness(limit, present), Exported: exported, OneCard: cfg.Fleet.Alone && newest.Revision == 0,
		Export: &export, Dump: dumpAge(m.Dumps, cfg)}
}

func (k Point) freshness(limit time.Duration, present int64) (f control.Freshness) {
	seconds := func(d time.Duration) *int64 { return new(int64(d / time.Second)) }
	if k.Revision > 0 {
		f.Revision = &k.Revision
		if k.Board != "" {
			f.Board, f.Age = &k.Name, seconds(k.Age)
		}
	}
	switch {
	case k.Behind || present > max(k.Revision, 1):
		f.Lag = seconds(max(k.Lag, time.Second))
	case present > 0:
		f.Lag = seconds(0)
	}
	if limit > 0 {
		f.Limit = seconds(limit)
	}
	return f
}

// FleetWarnings warns of a snapshot that failed, of backups that are overdue, and of trouble with the medium.
func (s *Service) FleetWarnings() []problem.Problem {
	s.mu.Lock()
	cfg, all := s.config, bootstrap.Warn(s.warning)
	settled := cfg.Fleet.Alone || time.Since(s.joined) > settling
	s.mu.Unlock()
	if cfg.Target.Cluster == "" {
		return all
	}
	m := s.record.read(cfg.Target.Cluster, s.clock.now())
	if settled {
		all = append(all, overdue(m, cfg, s.kept(cfg))...)
		all = append(all, overdueDumps(m.Dumps, cfg, s.clock.now().Up)...)
	}
	medium := mediumWarning(s.medium.last(), m.Medium, cfg, s.copied(), settled).Else(s.medium.dumpCopyWarning(cfg.To))
	return append(all, bootstrap.Warn(medium)...)
}

func overdue(m Summary, cfg Config, kept int64) []problem.Problem {
	var all []problem.Problem
	a := age(m, cfg, kept, 0)
	limit := func(f control.Freshness) string { return control.Span(time.Duration(*f.Limit) * time.Second) }
	if a.Snapshot.Overdue() {
		all = append(all, problem.SnapshotOverdue.Found("changes made more than "+limit(a.Snapshot)+
			" ago have not been saved in a verified snapshot yet"))
	}
	if a.Copy.Overdue() {
		p := problem.CopyOverdue.Found("changes made more than " + limit(a.Copy) +
			" ago have not been backed up to an external copy yet")
		if cfg.To == "" { // only exports have set the limit
			p = p.Because(problem.ExportsExpected.Remedy())
		}
		all = append(all, p)
	}
	// Also while the data is unchanged: the place that exports go to may expire them.
	if e := m.Export; e.WarnAfter > 0 && e.Age > e.WarnAfter {
		all = append(all, problem.ExportsStopped.Found("the fleet expects a snapshot export every "+
			control.Span(e.WarnAfter)+", but none has followed the last one, which got its snapshot from "+e.Name))
	}
	return bootstrap.Warn(all...)
}
