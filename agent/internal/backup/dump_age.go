package backup

import (
	"errors"
	"time"

	"muster/agent/control"
	"muster/agent/dumps"
	"muster/internal/problem"
)

const (
	// dumpLimit is how long PostgreSQL's rows may wait for a dump. It allows for one daily dump that fails.
	dumpLimit = 48 * time.Hour
	// dumpGrace gives a fleet that was switched off the time for its first dump.
	dumpGrace = 2 * time.Hour
)

// DumpPoints describe the fleet's newest dumps. A dump has no revision, so the points count the dumps in that field.
// Nothing tells whether the rows have changed, so a dump is behind as soon as the database has any.
type DumpPoints struct {
	Board  Point `json:"board"` // on a board's card
	Medium Point `json:"medium"`
	Export Point `json:"export"`
}

func (d *DumpPoints) all() []*Point { return []*Point{&d.Board, &d.Medium, &d.Export} }

func (d *DumpPoints) merge(o DumpPoints) {
	*d = DumpPoints{d.Board.merge(o.Board), d.Medium.merge(o.Medium), d.Export.merge(o.Export)}
}

// note records a dump of this board in one of the points, unless that has a newer one.
func (c Config) note(k *Point, age time.Duration) {
	if k.Board == "" || age <= k.Age {
		*k = Point{Revision: k.Revision + 1, Board: c.Board, Name: c.Name, Age: max(age, 0), Lag: max(age, 0),
			WarnAfter: k.WarnAfter}
	}
}

// observeDumps notes this board's daily dump. before is the one that this run of the agent saw last. One that is already
// there at the start counts only if no other is known, because the clock that tells its age may not have been set yet.
func (c Config) observeDumps(d *DumpPoints, before *dumps.Daily, now time.Time) {
	daily := c.Database.Daily
	isNew := before != nil && !daily.Made.Equal(before.Made)
	if !daily.Made.IsZero() && !daily.TooLarge && (isNew || d.Board.Board == "") {
		c.note(&d.Board, now.Sub(daily.Made))
	}
	for _, k := range d.all() {
		if c.Database.HasRows {
			k.Behind = true
		} else if k.Behind && daily.Empty { // the next rows get the full time for their dump
			k.Revision++
			k.Behind, k.Lag = false, 0
		}
	}
}

// NoteDumpExport is NoteExport for a dump.
func (s *Service) NoteDumpExport(e control.DumpExport) error {
	cfg := s.currentConfig()
	if cfg.Target.Cluster == "" {
		return errors.New("this board has no cluster")
	}
	s.record.update(cfg.Target.Cluster, s.clock.now(), true, func(m *Summary) {
		if m.Dumps.Export.Serial++; e.Made {
			cfg.note(&m.Dumps.Export, 0)
		}
		m.Dumps.Export.WarnAfter = e.WarnAfter
	})
	return nil
}

// newest returns the youngest of the points. If none has a dump, the first says for how long one has been needed.
func newest(points ...Point) Point {
	best := points[0]
	for _, k := range points[1:] {
		if k.Board != "" && (best.Board == "" || k.Age < best.Age) {
			best = k
		}
	}
	return best
}

// dumpAge returns nil for a fleet without PostgreSQL.
func dumpAge(d DumpPoints, cfg Config) *control.DumpAge {
	if !cfg.Database.Exists {
		return nil
	}
	describe := func(k Point, limit time.Duration) control.Freshness {
		if !cfg.Database.HasRows {
			k.Behind = false
		}
		f := k.freshness(limit, 0)
		f.Revision = nil
		return f
	}
	copyLimit := d.Export.WarnAfter
	if cfg.To != "" {
		copyLimit = max(copyLimit, dumpLimit)
	}
	age := &control.DumpAge{Newest: describe(newest(d.Board, d.Medium, d.Export), max(dumpLimit, d.Export.WarnAfter)),
		Copy: describe(newest(d.Medium, d.Export), copyLimit), Export: describe(d.Export, d.Export.WarnAfter)}
	if d.Export.WarnAfter == control.NoMoreExports {
		age.Export.Limit = new(int64)
	}
	return age
}

// overdueDumps takes the time since the board was switched on.
func overdueDumps(d DumpPoints, cfg Config, up time.Duration) (all []problem.Problem) {
	age := dumpAge(d, cfg)
	if age == nil {
		return nil
	}
	limit := func(f control.Freshness) string { return control.Span(time.Duration(*f.Limit) * time.Second) }
	switch {
	case up < dumpGrace:
	case age.Newest.Overdue():
		all = append(all, problem.SnapshotOverdue.Found("PostgreSQL has not been dumped for more than "+limit(age.Newest)).
			Briefly("a dump of PostgreSQL is overdue").Because(problem.DumpsFail.Remedy()))
	case age.Copy.Overdue() && cfg.To != "": // without it, the deadline below says the same
		all = append(all, problem.CopyOverdue.Found("PostgreSQL's rows have not been backed up to an external copy for more than "+
			limit(age.Copy)).Briefly("an external copy of PostgreSQL is overdue").Because(problem.DumpsNotCopied.Remedy()))
	}
	if e := d.Export; e.WarnAfter > 0 && e.Age > e.WarnAfter {
		all = append(all, problem.ExportsStopped.Found("the fleet expects an export of PostgreSQL every "+control.Span(e.WarnAfter)+
			", but none has followed the last one, which got its dump from "+e.Name).
			Briefly("exports of PostgreSQL have stopped").Because(problem.DumpExportsExpected.Remedy()))
	}
	return all
}

// DumpsOutsideCards reports whether this board's card is too small for a dump, and a recent external one makes up for that.
func (s *Service) DumpsOutsideCards() bool {
	cfg := s.currentConfig()
	d := s.record.read(cfg.Target.Cluster, s.clock.now()).Dumps
	external := newest(d.Medium, d.Export)
	return cfg.Database.Daily.TooLarge && external.Board != "" && external.Age <= max(dumpLimit, d.Export.WarnAfter)
}
