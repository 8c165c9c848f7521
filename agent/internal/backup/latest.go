package backup

import (
	"cmp"
	"slices"
	"time"

	"muster/internal/quote"
)

// maxSnapshotPoints bounds Summary.Snapshots. Older snapshots matter when the board with the newest one is gone.
const maxSnapshotPoints = 8

// Summary describes the newest backups of a cluster. Boards merge each other's summaries. A summary holds ages instead
// of times, because the boards' clocks need not agree. It is not part of the gossip metadata, because every age changes
// all the time.
type Summary struct {
	Cluster   string     `json:"cluster"`
	Snapshots []Point    `json:"snapshots"` // one for each revision, the highest first
	Medium    Point      `json:"medium"`    // with a Board and no Revision: a medium was seen, and has no copy yet
	Export    Point      `json:"export"`
	Dumps     DumpPoints `json:"dumps,omitzero"`
}

// Point describes one backup. With revision 0 it stands for none, and its lag counts from the cluster's first write.
type Point struct {
	Revision int64         `json:"revision"`
	Serial   uint64        `json:"serial"` // orders the backups of one revision
	Board    string        `json:"board"`  // ID of the board that made it; "": unknown, and so is Age
	Name     string        `json:"name"`   // of that board
	Age      time.Duration `json:"age"`
	Behind   bool          `json:"behind"` // the cluster has changes that the backup lacks
	Lag      time.Duration `json:"lag"`    // for how long it has had them
	// Guessed says that Age and Lag span a reboot, so that they rest on a wall clock or are too low.
	Guessed   bool          `json:"guessed"`
	WarnAfter time.Duration `json:"warn_after"` // of an export; see control.Export
}

// all returns pointers to all points about etcd's data.
func (m *Summary) all() []*Point {
	all := []*Point{&m.Medium, &m.Export}
	for i := range m.Snapshots {
		all = append(all, &m.Snapshots[i])
	}
	return all
}

// after returns a copy of the summary that is d older.
func (m Summary) after(d time.Duration, guessed bool) Summary {
	m.Snapshots = slices.Clone(m.Snapshots)
	for _, k := range append(m.all(), m.Dumps.all()...) {
		if k.Board != "" {
			k.Age += d
		}
		if k.Behind {
			k.Lag += d
		}
		k.Guessed = k.Guessed || guessed
	}
	return m
}

// of returns the summary for a cluster. Snapshots of another cluster do not count, but exports are still expected, and
// PostgreSQL outlives a recovery.
func (m Summary) of(cluster string) Summary {
	if m.Cluster == cluster {
		return m
	}
	e := m.Export
	e.Revision, e.Behind, e.Lag = 0, false, 0
	return Summary{Cluster: cluster, Export: e, Dumps: m.Dumps}
}

// observe notes that the cluster has reached a revision. A cluster that was never written to has revision 1.
func (m *Summary) observe(revision int64) {
	for _, k := range m.all() {
		k.Behind = k.Behind || revision > max(k.Revision, 1)
	}
}

// newPoint returns a new point for a revision. Changes that a later backup lacks are missing from this one too.
func (m *Summary) newPoint(revision int64) Point {
	k := Point{Revision: revision}
	for _, other := range m.all() {
		k.Serial = max(k.Serial, other.Serial+1)
		if other.Revision >= revision && other.Behind {
			k.Behind, k.Lag = true, max(k.Lag, other.Lag)
		}
	}
	return k
}

// snapshot returns the point of the snapshot with a revision, or one without an age.
func (m *Summary) snapshot(revision int64) Point {
	if i := slices.IndexFunc(m.Snapshots, func(k Point) bool { return k.Revision == revision }); i >= 0 {
		return m.Snapshots[i]
	}
	k := m.newPoint(revision)
	k.Serial = 0
	return k
}

// addSnapshot merges the point of a snapshot. The point with the revision kept is never dropped.
func (m *Summary) addSnapshot(k Point, kept int64) {
	i, found := slices.BinarySearchFunc(m.Snapshots, k,
		func(x, y Point) int { return cmp.Compare(y.Revision, x.Revision) })
	if found {
		m.Snapshots[i] = m.Snapshots[i].merge(k)
		return
	}
	m.Snapshots = slices.Insert(m.Snapshots, i, k)
	if last := len(m.Snapshots) - 1; last >= maxSnapshotPoints {
		if m.Snapshots[last].Revision == kept {
			last--
		}
		m.Snapshots = slices.Delete(m.Snapshots, last, last+1)
	}
}

// merge merges the summary of another board.
func (m *Summary) merge(o Summary, kept int64) {
	m.Medium, m.Export = m.Medium.merge(o.Medium), m.Export.merge(o.Export)
	m.Dumps.merge(o.Dumps)
	for _, k := range o.Snapshots[:min(len(o.Snapshots), maxSnapshotPoints)] {
		m.addSnapshot(k, kept)
	}
}

// merge returns the newer of two points. Of two reports of one backup, a measured one beats a guess. Otherwise the
// higher figures are the better ones, because a report only ages on its way.
func (k Point) merge(o Point) Point {
	o.Name, o.Age, o.Lag = quote.Printable(o.Name), max(o.Age, 0), max(o.Lag, 0)
	order := cmp.Or(cmp.Compare(k.Revision, o.Revision), cmp.Compare(k.Serial, o.Serial), cmp.Compare(k.Board, o.Board))
	if order < 0 || order == 0 && k.Guessed && !o.Guessed {
		k, o = o, k
	}
	if k.Revision != o.Revision || o.Guessed && !k.Guessed && k.Behind {
		return k
	}
	if order == 0 && k.Guessed == o.Guessed {
		k.Age = max(k.Age, o.Age)
	}
	k.Behind, k.Lag = k.Behind || o.Behind, max(k.Lag, o.Lag)
	return k
}

// lasting is the lag from which it is stored. A shorter one is not worth a write to the card.
const lasting = time.Hour

// significant returns the part of m in which a change is worth storing and sending to other boards.
func (m Summary) significant() (all []Point) {
	for _, k := range append(m.all(), m.Dumps.all()...) {
		if lags := k.Lag >= lasting; k.Board != "" || lags {
			all = append(all, Point{Revision: k.Revision, Serial: k.Serial, Board: k.Board, Behind: lags})
		}
	}
	return all
}
