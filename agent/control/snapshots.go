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

// Snapshots is what `agent snapshot list -o json` prints. Keys are a promise, as in Status.
type Snapshots struct {
	Here      []Snapshot `json:"here"`      // on this board, the newest first
	Elsewhere []KeptBy   `json:"elsewhere"` // the newest one of each other living board that has any
	Older     []string   `json:"older"`     // living boards whose version of Muster keeps no snapshots, by name
	// Rescued are the copies that other boards, online or not, have made of their stopped databases, the newest first.
	Rescued []RescuedBy `json:"rescued,omitempty"`
}

// Snapshot is a copy of the cluster's data, as the file beside it tells.
type Snapshot struct {
	Name      string    `json:"name"`
	Taken     time.Time `json:"taken"`     // by the clock of the board that took it
	Cluster   string    `json:"cluster"`   // its ID, hex
	Revision  int64     `json:"revision"`  // of the newest change in it
	Compacted int64     `json:"compacted"` // the revision up to which history had been removed; 0: never
	Changes   int64     `json:"changes"`   // that are still in the history
	Size      int64     `json:"size"`      // bytes of etcd's snapshot file
	Packed    int64     `json:"packed"`    // bytes of that file as it is kept, compressed
	SHA256    string    `json:"sha256"`    // of the database in it, hex
	Hash      uint32    `json:"hash"`      // etcd's hash of all keys at Revision
	Etcd      string    `json:"etcd"`      // the version that wrote it
	From      string    `json:"from"`      // the member that it was taken from
	Voters    int       `json:"voters"`    // that the cluster had
	Same      []string  `json:"same"`      // voters that said that they have the same
	Differ    []string  `json:"differ"`    // voters that said that they have something else
	Rehearsed *float64  `json:"rehearsed"` // seconds until a server that was restored from it was ready; nil: not tried
	Copied    string    `json:"copied"`    // the file on another medium that it was copied to; "" none
	Origin    *Origin   `json:"origin"`    // nil: the file does not say, and lists no revoked certificates
	// Lent says that a command has given the file for one use. The agent removes it after that command, or at its own
	// next start.
	Lent bool `json:"lent,omitempty"`
	// InUse is Size without the free pages; 0 if an older agent has read the file.
	InUse int64 `json:"in_use,omitempty"`
	// AccessOff says that access control was off; false also if an older agent has read the file.
	AccessOff bool `json:"access_off,omitempty"`
	// Damaged says that the file was not what had been taken when it was last read in full.
	Damaged bool `json:"damaged,omitempty"`
	// Term and Index name the last entry of the raft log in it; 0 if an older agent has read the file.
	Term  uint64 `json:"term,omitempty"`
	Index uint64 `json:"index,omitempty"`
}

// DataSize returns the bytes that the snapshot takes of a quota: those in use, if they are known.
func (s Snapshot) DataSize() int64 { return cmp.Or(s.InUse, s.Size) }

// Verified reports whether a majority of the voters said that they have the same, and none that it has something else.
// A file that has been found damaged since does not count.
func (s Snapshot) Verified() bool {
	return !s.Damaged && len(s.Differ) == 0 && 2*len(s.Same) > s.Voters
}

// KeptBy is the newest verified snapshot of another board, as gossip tells.
type KeptBy struct {
	Board    string `json:"board"` // its name
	Revision int64  `json:"revision"`
}

// RescuedBy is another board's copy of its stopped database, which no voter has verified.
type RescuedBy struct {
	Board    string `json:"board"` // its name
	Snapshot string `json:"snapshot"`
	Revision int64  `json:"revision"`
}

// Keeper is the part of the daemon that keeps snapshots. A refusal is an error that wraps ErrRefused.
type Keeper interface {
	Snapshots(context.Context) (Snapshots, error)
	TakeSnapshot(context.Context) (Snapshot, error)
	VerifySnapshot(ctx context.Context, name string) (Snapshot, error)
	RehearseSnapshot(ctx context.Context, name string) (Snapshot, error)
	RemoveSnapshot(ctx context.Context, name string) error
	ImportSnapshot(ctx context.Context, file io.Reader) (Snapshot, error)
	Restore(ctx context.Context, how Restoring, tell func(Difference) error) (Restored, error)
	// Salvage compares data that a caller has packed with the cluster, and changes neither.
	Salvage(ctx context.Context, what Outside, packed io.Reader, tell func(Difference) error) (Restored, error)
	Archive(context.Context) ([]Aside, error)
}

// Borrower is a Keeper that spends less work on a file that is removed after one use.
type Borrower interface {
	BorrowSnapshot(ctx context.Context, file io.Reader) (Snapshot, error)
}

// Holder is a Borrower that removes the file by itself, so that a caller that is killed leaves nothing behind.
type Holder interface {
	// HoldSnapshot is BorrowSnapshot until ctx ends.
	HoldSnapshot(ctx context.Context, file io.Reader) (Snapshot, error)
}

// RecoveryHolder is a Keeper that removes the file for a recovery if that is never ordered.
type RecoveryHolder interface {
	// HoldForRecovery is ImportSnapshot until ctx ends, and for good once a recovery from the file is ordered.
	HoldForRecovery(ctx context.Context, file io.Reader) (Snapshot, error)
}

const snapshotsPath = "/v1/snapshots"

// handleSnapshots serves the requests that only users who may give orders may send.
func handleSnapshots(mux *http.ServeMux, k Keeper) {
	mux.HandleFunc("POST "+snapshotsPath, func(w http.ResponseWriter, r *http.Request) {
		s, err := k.TakeSnapshot(r.Context())
		reply(w, s, err)
	})
	mux.HandleFunc("PUT "+snapshotsPath, func(w http.ResponseWriter, r *http.Request) {
		if h, ok := k.(Holder); ok && r.URL.Query().Has("held") {
			holdSnapshot(w, r, h.HoldSnapshot)
			return
		}
		if h, ok := k.(RecoveryHolder); ok && r.URL.Query().Has("recovery") {
			holdSnapshot(w, r, h.HoldForRecovery)
			return
		}
		add := k.ImportSnapshot
		if b, ok := k.(Borrower); ok && r.URL.Query().Has("lent") {
			add = b.BorrowSnapshot
		}
		s, err := add(r.Context(), r.Body)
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

// holdSnapshot answers at once, and then keeps the request open until the caller hangs up.
func holdSnapshot(w http.ResponseWriter, r *http.Request, hold func(context.Context, io.Reader) (Snapshot, error)) {
	s, err := hold(r.Context(), r.Body)
	if err == nil {
		_, err = io.Copy(io.Discard, r.Body) // the server notices a hang-up only after the end of the body
	}
	if reply(w, s, err); err == nil && http.NewResponseController(w).Flush() == nil {
		<-r.Context().Done()
	}
}

// Snapshots reads what this board keeps. Errors as with Status.
func (c *Client) Snapshots(ctx context.Context) (Snapshots, error) {
	var s Snapshots
	return s, c.get(context.WithValue(ctx, mayRead{}, true), snapshotsPath, &s)
}

// TakeSnapshot has this board take a snapshot now, and waits for it as long as ctx allows.
func (c *Client) TakeSnapshot(ctx context.Context) (Snapshot, error) {
	return call[Snapshot](ctx, c, http.MethodPost, snapshotsPath, nil)
}

// ImportSnapshot gives this board a snapshot file to keep, compressed with gzip or not.
func (c *Client) ImportSnapshot(ctx context.Context, file io.Reader) (Snapshot, error) {
	return call[Snapshot](ctx, c, http.MethodPut, snapshotsPath, file)
}

// LendSnapshot is ImportSnapshot for a file that the caller removes after one use. An older agent imports it.
func (c *Client) LendSnapshot(ctx context.Context, file io.Reader) (Snapshot, error) {
	return call[Snapshot](ctx, c, http.MethodPut, snapshotsPath+"?lent", file)
}

// HoldSnapshot is LendSnapshot until ctx or this process ends. An older agent keeps the file, so the caller should still
// remove it.
func (c *Client) HoldSnapshot(ctx context.Context, file io.Reader) (s Snapshot, err error) {
	return c.hold(ctx, "?lent&held", file)
}

// HoldForRecovery is ImportSnapshot until ctx or this process ends, and for good once a recovery from the file is
// ordered. An older agent keeps the file in any case.
func (c *Client) HoldForRecovery(ctx context.Context, file io.Reader) (Snapshot, error) {
	return c.hold(ctx, "?recovery", file)
}

func (c *Client) hold(ctx context.Context, query string, file io.Reader) (s Snapshot, err error) {
	resp, err := c.withoutTimeout().do(ctx, http.MethodPut, snapshotsPath+query, file)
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

// VerifySnapshot has this board read a snapshot again, and waits for it as long as ctx allows.
func (c *Client) VerifySnapshot(ctx context.Context, name string) (Snapshot, error) {
	return call[Snapshot](ctx, c, http.MethodPost, snapshotsPath+"/"+url.PathEscape(name)+"/verify", nil)
}

// RehearseSnapshot has this board restore a snapshot aside and start a server from it, as long as ctx allows.
func (c *Client) RehearseSnapshot(ctx context.Context, name string) (Snapshot, error) {
	return call[Snapshot](ctx, c, http.MethodPost, snapshotsPath+"/"+url.PathEscape(name)+"/rehearse", nil)
}

// RemoveSnapshot removes one of this board. The error wraps ErrRefused if it is the last of its cluster here that can
// be relied on.
func (c *Client) RemoveSnapshot(ctx context.Context, name string) error {
	_, err := call[Snapshot](ctx, c, http.MethodDelete, snapshotsPath+"/"+url.PathEscape(name), nil)
	return err
}

// DiscardUpload is RemoveSnapshot for a file that the same command has uploaded. The board's events tell the two apart.
func (c *Client) DiscardUpload(ctx context.Context, name string) error {
	_, err := call[Snapshot](ctx, c, http.MethodDelete, snapshotsPath+"/"+url.PathEscape(name)+"?uploaded", nil)
	return err
}

// withoutTimeout returns a client whose requests are limited only by their context.
func (c *Client) withoutTimeout() *Client {
	http := *c.http
	http.Timeout = 0
	return &Client{socket: c.socket, http: &http}
}
