package control

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"
	"time"
)

// Snapshots is what `agent snapshot list -o json` prints. Its JSON keys must stay compatible, like those of [Status].
type Snapshots struct {
	Here      []Snapshot `json:"here"`      // the snapshots on this board, newest first
	Elsewhere []KeptBy   `json:"elsewhere"` // the newest snapshot of each other online board that has one
	// Rescued lists the copies that other boards have made of their stopped databases, newest first. It includes boards
	// that are offline.
	Rescued []RescuedBy `json:"rescued,omitempty"`
}

// Snapshot describes a copy of the cluster's data. The description is stored in a file next to the copy.
type Snapshot struct {
	Name      string    `json:"name"`
	Taken     time.Time `json:"taken"`     // according to the clock of the board that took it
	Cluster   string    `json:"cluster"`   // the cluster's ID, in hexadecimal
	Revision  int64     `json:"revision"`  // the revision of its newest change
	Compacted int64     `json:"compacted"` // the revision up to which the history was compacted, or 0
	Changes   int64     `json:"changes"`   // the number of changes that are still in the history
	Size      int64     `json:"size"`      // the size of etcd's snapshot file, in bytes
	Packed    int64     `json:"packed"`    // the size of that file as stored, after compression
	SHA256    string    `json:"sha256"`    // the checksum of the database in it, in hexadecimal
	Hash      uint32    `json:"hash"`      // etcd's hash of all keys at Revision
	Etcd      string    `json:"etcd"`      // the version of etcd that wrote it
	From      string    `json:"from"`      // the member that it was taken from
	Voters    int       `json:"voters"`    // the number of voters that the cluster had
	Same      []string  `json:"same"`      // the voters that confirmed that they have the same data
	Differ    []string  `json:"differ"`    // the voters that reported different data
	// Rehearsed is the number of seconds that a test restore took until its server was ready. It is nil if no test
	// restore was tried.
	Rehearsed *float64 `json:"rehearsed"`
	// Copied is the path of the snapshot's external copy, or "" if there is none.
	Copied string `json:"copied"`
	// Origin is nil if the file neither records its origin nor lists any revoked certificates.
	Origin *Origin `json:"origin"`
	// Lent is true if a command has uploaded the file for a single use. The agent removes it after that command, or
	// when the agent next starts.
	Lent bool `json:"lent,omitempty"`
	// InUse is Size without the free pages. It is 0 if the snapshot's stored .json record lacks it.
	InUse int64 `json:"in_use,omitempty"`
	// AccessOff is true if access control was off in the snapshot. A stored .json record may lack it.
	AccessOff bool `json:"access_off,omitempty"`
	// Damaged is true if the file no longer matched the original snapshot when it was last read in full.
	Damaged bool `json:"damaged,omitempty"`
	// Term and Index identify the last raft log entry that the snapshot includes. They are 0 if the snapshot's stored
	// .json record lacks them.
	Term  uint64 `json:"term,omitempty"`
	Index uint64 `json:"index,omitempty"`
	// ManifestDigest identifies the fleet's access and settings at the time of the snapshot. It is "" if the snapshot was
	// imported, or taken by 0.5.0 or earlier.
	ManifestDigest string `json:"manifest_digest,omitempty"`
	// Extra is true if the snapshot was taken only because the fleet's access or settings had changed. The next snapshot
	// replaces it.
	Extra bool `json:"extra,omitempty"`
	// Kind says why the snapshot was taken. Snapshots from versions up to 0.5.0 have no kind, and count as scheduled.
	Kind SnapshotKind `json:"kind,omitempty"`
	// Serial numbers a board's snapshots of one kind, from 1. It is 0 for an extra or imported snapshot.
	Serial uint64 `json:"serial,omitempty"`
	// ExtrasBefore counts the extra snapshots before this one. Versions up to 0.5.0 stored it instead of Serial.
	ExtrasBefore uint64 `json:"extras_before,omitempty"`
}

// SnapshotKind says why a snapshot was taken. Each kind has its own retention, so one kind cannot displace another.
type SnapshotKind string

// The kinds of snapshots.
const (
	SnapshotScheduled SnapshotKind = ""          // by the board's own schedule
	SnapshotRequested SnapshotKind = "requested" // by `agent snapshot save`
	SnapshotSafety    SnapshotKind = "safety"    // before a restore or an upgrade of etcd, or of data that is given up
)

// Scheduled reports whether the snapshot is one of those that a board takes every backup.every.
func (s Snapshot) Scheduled() bool { return s.Kind == SnapshotScheduled && !s.Extra }

// DataSize returns how many bytes of a quota the snapshot needs. That is InUse if it is known, and otherwise Size.
func (s Snapshot) DataSize() int64 { return cmp.Or(s.InUse, s.Size) }

// Verified reports whether a majority of the voters confirmed that they have the same data, and none reported different
// data. A snapshot that has since been found damaged is not verified.
func (s Snapshot) Verified() bool {
	return !s.Damaged && len(s.Differ) == 0 && 2*len(s.Same) > s.Voters
}

// KeptBy is the newest verified snapshot on another board, according to gossip.
type KeptBy struct {
	Board    string `json:"board"` // the board's name
	Revision int64  `json:"revision"`
}

// RescuedBy is a copy that another board has made of its stopped database. No voter has verified it.
type RescuedBy struct {
	Board    string `json:"board"` // the board's name
	Snapshot string `json:"snapshot"`
	Revision int64  `json:"revision"`
}

// importer stores a snapshot file, which may be compressed with gzip.
type importer = func(ctx context.Context, file io.Reader) (Snapshot, error)

// HandleImports serves the uploads of snapshot files. keep stores a file for good. The other two serve
// [Client.HoldSnapshot] and [Client.HoldForRecovery], and remove the file when their context ends, so that nothing is
// left behind if the caller is killed.
func (s *Server) HandleImports(keep, hold, forRecovery importer) {
	s.receiveFile(importSnapshot, func(w http.ResponseWriter, r *http.Request) {
		stored, err := keep(r.Context(), r.Body)
		reply(w, stored, err)
	})
	s.receiveFile(holdSnapshot, holding(hold))
	s.receiveFile(holdForRecovery, holding(forRecovery))
}

// holding responds as soon as the file is imported, and then keeps the request open until the caller disconnects.
func holding(hold importer) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s, err := hold(r.Context(), r.Body)
		if err == nil {
			_, err = io.Copy(io.Discard, r.Body) // the server detects a disconnect only after the end of the body
		}
		r.Body.Close()
		if reply(w, s, err); err == nil && http.NewResponseController(w).Flush() == nil {
			<-r.Context().Done()
		}
	}
}

// HoldSnapshot uploads a snapshot file, which the agent removes when ctx or this process ends. To another machine, an
// io.SectionReader is sent across gaps in the connection.
func (c *Client) HoldSnapshot(ctx context.Context, file io.Reader) (Snapshot, error) {
	return c.hold(ctx, holdSnapshot, file)
}

// HoldForRecovery is like HoldSnapshot, but the file stays if a recovery from it has been requested by then.
func (c *Client) HoldForRecovery(ctx context.Context, file io.Reader) (Snapshot, error) {
	return c.hold(ctx, holdForRecovery, file)
}

func (c *Client) hold(ctx context.Context, r route, file io.Reader) (s Snapshot, err error) {
	err = c.sendFile(ctx, file, func(ctx context.Context, query url.Values, body io.Reader) error {
		resp, err := c.request(ctx, r, query, body)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { resp.Body.Close() })
		s, err = readJSON[Snapshot](resp)
		return err
	})
	return s, err
}
