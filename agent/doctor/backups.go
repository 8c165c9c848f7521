package doctor

import "muster/agent/control"

// backups say how old the newest snapshot and the newest copy off the boards are. The boards themselves warn of one
// that is overdue.
func backups(r control.Reports) []Finding {
	b := r.BackupAge
	if b == nil {
		return nil
	}
	var all []Finding
	switch s := b.Snapshot; {
	case s.Overdue():
	case s.Revision != nil:
		all = append(all, finding("backup/snapshot", Fine, nil, "the newest verified snapshot: "+b.SnapshotWords()))
	case b.OutOfReach != "" && s.Lag != nil:
		all = append(all, finding("backup/snapshot", Weak, nil, b.SnapshotWords(), "`agent snapshot save` takes another"))
	case s.Lag == nil: // without a quorum it is not known whether anything was written
	case *s.Lag == 0:
		all = append(all, finding("backup/snapshot", Fine, nil, "no snapshot is needed yet: no write has been seen"))
	default:
		help := "the fleet takes one by itself; `agent snapshot save` takes one now"
		if s.Limit == nil {
			help = "`backup.every` is 0, so the fleet takes none by itself; `agent snapshot save` takes one now"
		}
		all = append(all, finding("backup/snapshot", Weak, nil, b.SnapshotWords()+", though the cluster has data", help))
	}
	if !b.Copy.Overdue() {
		f := Finding{Check: "backup/copy", Grade: Fine, Text: "off the boards: " + b.CopyWords()}
		if b.OneCard {
			f.Grade = Weak
			f.Help = []string{"mount a stick and name it under `backup.to` in the profile, or run " +
				"`agent snapshot export -- COMMAND` from a timer"}
		}
		all = append(all, f)
	}
	return all
}
