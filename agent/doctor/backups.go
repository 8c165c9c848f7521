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
	if !b.Snapshot.Overdue() {
		text := b.SnapshotWords()
		if b.Snapshot.Revision != nil {
			text = "the newest verified snapshot: " + text
		}
		all = append(all, Finding{Check: "backup/snapshot", Grade: Fine, Text: text})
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
