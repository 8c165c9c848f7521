package control

import (
	"fmt"
	"time"
)

// BackupAge says how fresh the fleet's backups are.
type BackupAge struct {
	Snapshot Freshness `json:"snapshot"` // of the newest verified snapshot on a living board
	Copy     Freshness `json:"copy"`     // of the newest copy off the boards
	Exported bool      `json:"exported"` // that copy is an export, and not one in backup.to
	OneCard  bool      `json:"one_card"` // the fleet has one board, and no copy off it
	// Export describes the newest export, even if a copy in backup.to is newer. Its Limit is the deadline for the next
	// one, or 0 if the owner has declined a deadline. Versions up to 0.4.0 leave it out.
	Export *Freshness `json:"export,omitempty"`
	// OutOfReach names the board that is gone with the newest verified snapshot, if no living board has one.
	OutOfReach string `json:"out_of_reach,omitempty"`
}

// Freshness describes the newest backup of a kind. Times are in seconds.
type Freshness struct {
	Revision *int64  `json:"revision"`    // nil: there is none
	Board    *string `json:"board"`       // that made it
	Age      *int64  `json:"age_seconds"` // nil: there is none, or an older version of Muster made it
	// Lag is for how long the cluster has had changes that the backup lacks: 0 if it lacks none, however old it is.
	Lag   *int64 `json:"lag_seconds"`
	Limit *int64 `json:"lag_limit_seconds"` // the lag from which the next one is overdue; nil: none is expected
}

// Overdue reports whether changes have waited too long for a backup.
func (f Freshness) Overdue() bool { return f.Lag != nil && f.Limit != nil && *f.Lag > *f.Limit }

// SnapshotWords describes the newest verified snapshot.
func (b BackupAge) SnapshotWords() string {
	if b.OutOfReach != "" {
		return "the newest verified snapshot is on " + b.OutOfReach + ", which is not responding"
	}
	if b.Snapshot.Revision == nil {
		return "no verified snapshot yet"
	}
	return b.Snapshot.words("taken")
}

// CopyWords describes the newest copy off the boards.
func (b BackupAge) CopyWords() string {
	switch {
	case b.OneCard:
		return "no copy outside this board, so its snapshots are on the same disk as its data. To get one, mount a " +
			"USB drive and set `backup.to` to its path in the profile"
	case b.Copy.Revision == nil:
		return "no snapshot has been copied off the boards since this cluster was created or recovered. Automatic " +
			"copies need `backup.to` in the profile, such as the path of a USB drive"
	case b.Exported:
		return b.Copy.words("exported from " + Known(b.Copy.Board))
	}
	return b.Copy.words("copied to the backup.to directory by " + Known(b.Copy.Board))
}

func (f Freshness) words(made string) string {
	text := fmt.Sprintf("revision %d", *f.Revision)
	if f.Age != nil {
		text += fmt.Sprintf(", %s %s ago", made, minutes(*f.Age))
	}
	switch {
	case f.Lag == nil:
		return text
	case *f.Lag == 0:
		return text + " (no changes since)"
	}
	return text + " (some changes of the last " + minutes(max(*f.Lag, 60)) + " are not included)"
}

// minutes formats seconds in whole minutes, so that a live view does not change every second.
func minutes(seconds int64) string {
	if seconds < 60 {
		return "under a minute"
	}
	return Span(time.Duration(seconds/60) * time.Minute)
}
