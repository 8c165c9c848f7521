package control

import "time"

// DumpPart names a part of a fresh dump.
type DumpPart struct {
	ID     string // of the dump
	Number int    // from 0
}

// DumpProgress says how far a fresh dump has got. The board offers it as one file, or in several parts if its disk
// cannot spare the room for all of it.
type DumpProgress struct {
	Size int64 `json:"size"` // of what has been dumped so far, after compression
	// Replica is true if the primary did not answer, so that the dump comes from the board's own replica.
	Replica bool `json:"replica"`
	// Part is nil until the part that was asked for is ready. The board begins the next one once it has been fetched.
	Part *Transfer `json:"part"`
	Last bool      `json:"last"`
}

// Loading names the dump that a command loads.
type Loading struct {
	SHA256  string   `json:"sha256"`  // of the file
	Version int      `json:"version"` // PostgreSQL's major version; 0 if it is unknown
	Gone    []string `json:"gone"`    // the offline boards that the owner has declared lost
	// Upload is the ID of the uploaded file, in the request that starts the load.
	Upload string `json:"upload"`
	// Follows is true once the command knows that its load has begun.
	Follows bool `json:"follows"`
	// Timeout limits the wait for a primary.
	Timeout time.Duration `json:"timeout"`
}

// LoadState says what a load would do, or how far it has got.
type LoadState struct {
	// Absent is true if the board has no PostgreSQL, and is not going to set it up.
	Absent bool `json:"absent"`
	// Waiting says what has to end before the board knows more.
	Waiting string `json:"waiting"`
	// Creates is true if no board has a database yet.
	Creates bool `json:"creates"`
	// Database is the system identifier that etcd's keys name, or "".
	Database string `json:"database"`
	// Unfinished is true if an earlier load has stopped halfway. Databases are those that the load replaces.
	Unfinished bool     `json:"unfinished"`
	Databases  []string `json:"databases"`

	// Started is true while this board loads that dump, and for a while afterwards unless a command has seen the
	// result. The fields above are then not set, except for Waiting.
	Started bool   `json:"started"`
	Percent int    `json:"percent"`
	Done    bool   `json:"done"`
	Failure string `json:"failure"`
}

// DumpExport records that a dump has been copied to a place outside the boards.
type DumpExport struct {
	// Made is false if the request only changes the deadline.
	Made      bool          `json:"made"`
	WarnAfter time.Duration `json:"warn_after"` // as in [Export]
}
