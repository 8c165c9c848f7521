package control

import (
	"fmt"
	"time"
)

// BackupAge says how recent the fleet's backups are.
type BackupAge struct {
	// Snapshot describes the newest verified snapshot on a board that is online.
	Snapshot Freshness `json:"snapshot"`
	// Copy describes the newest external copy, which is a snapshot that is stored outside the boards.
	Copy Freshness `json:"copy"`
	// Exported is true if that copy was made by an export, and false if it is in the backup.to directory.
	Exported bool `json:"exported"`
	// OneCard is true if the fleet has a single board and no external copy, so that everything is on one disk.
	OneCard bool `json:"one_card"`
	// Export describes the newest export, even if a copy in backup.to is newer. Its Limit is the deadline for the next
	// export, or 0 if the operator has turned the deadline off.
	Export *Freshness `json:"export,omitempty"`
	// OutOfReach is the name of the offline board that has the newest verified snapshot. It is set only if no online
	// board has a verified snapshot.
	OutOfReach string `json:"out_of_reach,omitempty"`
	// OutOfReachAge is the age of that snapshot in seconds, if it is known.
	OutOfReachAge *int64 `json:"out_of_reach_age_seconds,omitempty"`
	// Dump is nil unless Muster has set PostgreSQL up.
	Dump *DumpAge `json:"dump,omitempty"`
}

// DumpAge says how recent the dumps of PostgreSQL are. A dump has no revision, so only its Age says whether there is one.
type DumpAge struct {
	Newest Freshness `json:"newest"` // on a board or elsewhere
	Copy   Freshness `json:"copy"`   // the newest one outside the boards
	Export Freshness `json:"export"` // as in [BackupAge]
}

// String describes the newest dump and its newest external copy, in whole minutes.
func (d *DumpAge) String() string {
	if d == nil {
		return ""
	}
	last := func(what string, f Freshness) string {
		switch {
		case f.Age == nil:
			return "no " + what + " yet"
		case *f.Age < 60:
			return "last " + what + " just now"
		}
		return "last " + what + " " + minutes(*f.Age) + " ago"
	}
	return last("dump", d.Newest) + ", " + last("external copy", d.Copy)
}

// Freshness describes the newest backup of one kind. All times are in seconds.
type Freshness struct {
	Revision *int64  `json:"revision"`    // nil if there is no backup
	Board    *string `json:"board"`       // the board that made the backup
	Age      *int64  `json:"age_seconds"` // nil if there is no backup, or if its time is unknown
	// Lag is how long the cluster has had changes that are not in the backup. It is 0 if the backup has all changes,
	// however old it is.
	Lag *int64 `json:"lag_seconds"`
	// Limit is the lag above which the next backup is overdue. It is nil if no further backup is expected.
	Limit *int64 `json:"lag_limit_seconds"`
}

// Overdue reports whether changes have gone too long without a backup.
func (f Freshness) Overdue() bool { return f.Lag != nil && f.Limit != nil && *f.Lag > *f.Limit }

// SnapshotWords describes the newest verified snapshot.
func (b BackupAge) SnapshotWords() string {
	if b.OutOfReach != "" {
		taken := ""
		if b.OutOfReachAge != nil {
			taken = " was taken " + minutes(*b.OutOfReachAge) + " ago, and"
		}
		return "the newest verified snapshot" + taken + " is on " + b.OutOfReach + ", which is not responding"
	}
	if b.Snapshot.Revision == nil {
		return "no verified snapshot yet"
	}
	return b.Snapshot.words("taken")
}

// CopyWords describes the newest external copy.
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
