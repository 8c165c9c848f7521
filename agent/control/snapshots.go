package control

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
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

// Keeper is the part of the daemon that stores and restores snapshots. If it refuses a request, the error wraps
// ErrRefused.
type Keeper interface {
	Snapshots(context.Context) (Snapshots, error)
	TakeSnapshot(context.Context) (Snapshot, error)
	VerifySnapshot(ctx context.Context, name string) (Snapshot, error)
	RehearseSnapshot(ctx context.Context, name string) (Snapshot, error)
	RemoveSnapshot(ctx context.Context, name string) error
	ImportSnapshot(ctx context.Context, file io.Reader) (Snapshot, error)
	Restore(ctx context.Context, how Restoring, tell func(Difference) error) (Restored, error)
	// Salvage compares the data that a caller has uploaded with the cluster, and changes neither.
	Salvage(ctx context.Context, what Outside, packed io.Reader, tell func(Difference) error) (Restored, error)
	Archive(context.Context) ([]ArchiveEntry, error)
}

// Holder is a Keeper that has a cheaper way to import a file for a single use. It removes the file by itself, so that
// nothing is left behind if the caller is killed.
type Holder interface {
	// HoldSnapshot is like ImportSnapshot, but removes the file when ctx ends.
	HoldSnapshot(ctx context.Context, file io.Reader) (Snapshot, error)
}

// RecoveryHolder is a Keeper that removes a file which was uploaded for a recovery if that recovery is never requested.
type RecoveryHolder interface {
	// HoldForRecovery is like ImportSnapshot, but removes the file when ctx ends, unless a recovery from it has been
	// requested by then.
	HoldForRecovery(ctx context.Context, file io.Reader) (Snapshot, error)
}

const snapshotsPath = "/v1/snapshots"

// handleSnapshots registers the snapshot routes that are not available on the status socket.
func handleSnapshots(mux *http.ServeMux, k Keeper, transfers *Transfers) {
	mux.HandleFunc("POST "+snapshotsPath, func(w http.ResponseWriter, r *http.Request) {
		s, err := k.TakeSnapshot(r.Context())
		reply(w, s, err)
	})
	receiveFile(mux, "PUT "+snapshotsPath, transfers, func(w http.ResponseWriter, r *http.Request) {
		if h, ok := k.(Holder); ok && r.URL.Query().Has("held") {
			holdSnapshot(w, r, h.HoldSnapshot)
			return
		}
		if h, ok := k.(RecoveryHolder); ok && r.URL.Query().Has("recovery") {
			holdSnapshot(w, r, h.HoldForRecovery)
			return
		}
		s, err := k.ImportSnapshot(r.Context(), r.Body)
		reply(w, s, err)
	})
	for what, do := range map[string]func(context.Context, string) (Snapshot, error){
		"verify": k.VerifySnapshot, "rehearse": k.RehearseSnapshot} {
		mux.HandleFunc("POST "+snapshotsPath+"/{name}/"+what, func(w http.ResponseWriter, r *http.Request) {
			s, err := do(r.Context(), r.PathValue("name"))
			reply(w, s, err)
		})
	}
	mux.HandleFunc("DELETE "+snapshotsPath+"/{name}", func(w http.ResponseWriter, r *http.Request) {
		reply(w, struct{}{}, k.RemoveSnapshot(r.Context(), r.PathValue("name")))
	})
}

// holdSnapshot responds as soon as the file is imported, and then keeps the request open until the caller disconnects.
func holdSnapshot(w http.ResponseWriter, r *http.Request, hold func(context.Context, io.Reader) (Snapshot, error)) {
	s, err := hold(r.Context(), r.Body)
	if err == nil {
		_, err = io.Copy(io.Discard, r.Body) // the server detects a disconnect only after the end of the body
	}
	r.Body.Close()
	if reply(w, s, err); err == nil && http.NewResponseController(w).Flush() == nil {
		<-r.Context().Done()
	}
}

// Snapshots lists the snapshots on this board, and the newest ones on other boards. It returns the same errors as
// [Client.Status].
func (c *Client) Snapshots(ctx context.Context) (Snapshots, error) {
	var s Snapshots
	return s, c.get(context.WithValue(ctx, mayRead{}, true), snapshotsPath, &s)
}

// TakeSnapshot asks this board to take a snapshot now, and waits for it as long as ctx allows.
func (c *Client) TakeSnapshot(ctx context.Context) (Snapshot, error) {
	return call[Snapshot](ctx, c, http.MethodPost, snapshotsPath, nil)
}

// ImportSnapshot uploads a snapshot file for this board to store. The file may be compressed with gzip.
func (c *Client) ImportSnapshot(ctx context.Context, file io.Reader) (Snapshot, error) {
	return call[Snapshot](ctx, c, http.MethodPut, snapshotsPath, file)
}

// HoldSnapshot is like ImportSnapshot, but the agent removes the file when ctx or this process ends. To another
// machine, an io.SectionReader is sent across gaps in the connection.
func (c *Client) HoldSnapshot(ctx context.Context, file io.Reader) (s Snapshot, err error) {
	return c.hold(ctx, "held", file)
}

// HoldForRecovery is like ImportSnapshot, but the agent removes the file when ctx or this process ends, unless a
// recovery from it has been requested by then.
func (c *Client) HoldForRecovery(ctx context.Context, file io.Reader) (Snapshot, error) {
	return c.hold(ctx, "recovery", file)
}

func (c *Client) hold(ctx context.Context, purpose string, file io.Reader) (s Snapshot, err error) {
	err = c.sendFile(ctx, file, func(ctx context.Context, query url.Values, body io.Reader) (err error) {
		query.Set(purpose, "")
		s, err = c.holdOnce(ctx, query, body)
		return err
	})
	return s, err
}

func (c *Client) holdOnce(ctx context.Context, query url.Values, body io.Reader) (s Snapshot, err error) {
	resp, err := c.withoutTimeout().do(ctx, http.MethodPut, snapshotsPath+"?"+query.Encode(), body)
	if err != nil {
		return s, err
	}
	context.AfterFunc(ctx, func() { resp.Body.Close() })
	if resp.StatusCode != http.StatusOK {
		return s, failure(resp)
	}
	if err := json.NewDecoder(resp.Body).Decode(&s); err != nil {
		return Snapshot{}, fmt.Errorf("cannot read the agent's response: %w", err)
	}
	return s, nil
}

// VerifySnapshot asks this board to read a snapshot again and check it, and waits as long as ctx allows.
func (c *Client) VerifySnapshot(ctx context.Context, name string) (Snapshot, error) {
	return call[Snapshot](ctx, c, http.MethodPost, snapshotsPath+"/"+url.PathEscape(name)+"/verify", nil)
}

// RehearseSnapshot asks this board for a test restore, which starts a temporary server from a snapshot. It waits as
// long as ctx allows.
func (c *Client) RehearseSnapshot(ctx context.Context, name string) (Snapshot, error) {
	return call[Snapshot](ctx, c, http.MethodPost, snapshotsPath+"/"+url.PathEscape(name)+"/rehearse", nil)
}

// RemoveSnapshot removes one of this board's snapshots. The error wraps ErrRefused if it is the last reliable snapshot
// of its cluster on this board.
func (c *Client) RemoveSnapshot(ctx context.Context, name string) error {
	_, err := call[Snapshot](ctx, c, http.MethodDelete, snapshotsPath+"/"+url.PathEscape(name), nil)
	return err
}

// DiscardUpload is like RemoveSnapshot, for a file that the same command has uploaded. The board's event log
// distinguishes the two.
func (c *Client) DiscardUpload(ctx context.Context, name string) error {
	_, err := call[Snapshot](ctx, c, http.MethodDelete, snapshotsPath+"/"+url.PathEscape(name)+"?uploaded", nil)
	return err
}

// withoutTimeout returns a client whose requests are limited only by their context.
func (c *Client) withoutTimeout() *Client {
	http := *c.http
	http.Timeout = 0
	return &Client{socket: c.socket, http: &http, fleet: c.fleet, note: c.note}
}
