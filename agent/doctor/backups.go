package doctor

import (
	"muster/agent/control"
	"muster/internal/problem"
)

// backups say how old the newest snapshot and the newest copy off the boards are. The boards themselves warn of one
// that is overdue.
func backups(r control.Reports) []Finding {
	b := r.BackupAge
	if b == nil {
		return nil
	}
	var all []Finding
	found := func(p problem.Problem) { all = append(all, FindingAt(nil, p)) }
	switch s := b.Snapshot; {
	case s.Overdue():
	case s.Revision != nil:
		found(problem.NewestSnapshot.Fine("last verified snapshot: " + b.SnapshotWords()))
	case b.OutOfReach != "" && s.Lag != nil:
		found(problem.NewestSnapshot.Found(b.SnapshotWords()).Because(problem.SnapshotOutOfReach.Remedy()))
	case s.Lag == nil: // without a quorum it is not known whether anything was written
	case *s.Lag == 0:
		found(problem.NewestSnapshot.Fine("no snapshot is needed yet, because no writes have been detected"))
	default:
		p := problem.NewestSnapshot.Found(b.SnapshotWords() + ", although the cluster has data")
		if s.Limit == nil {
			p = p.Because(problem.SnapshotsOff.Remedy())
		}
		found(p)
	}
	switch text := "external copy of the snapshots: " + b.CopyWords(); {
	case b.Copy.Overdue():
	case b.OneCard:
		// CopyWords would repeat the finding's remedy.
		found(problem.NewestCopy.Found("the snapshots have no external copy. This fleet has only one board, so its " +
			"snapshots are on the same disk as its data"))
	default:
		found(problem.NewestCopy.Fine(text))
	}
	if d := b.Dump; d != nil && !d.Newest.Overdue() && !d.Copy.Overdue() {
		found(problem.NewestCopy.Fine("PostgreSQL: " + d.String()))
	}
	return all
}
