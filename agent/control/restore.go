package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
)

// Restoring is a request to restore keys of the running cluster from older data, which the comments call the source.
type Restoring struct {
	From    string `json:"from"`    // the source: a snapshot on this board, or an entry of its archive
	Prefix  string `json:"prefix"`  // restore only keys with this prefix, or all keys if it is ""
	Missing bool   `json:"missing"` // restore only missing keys, and overwrite or delete nothing
	Check   bool   `json:"check"`   // change nothing, and only report what would change
	// Since protects the keys that clients have written after this revision. It is usually the Revision that an earlier
	// check has returned. 0 means the cluster's revision when the request arrives.
	Since int64 `json:"since,omitempty"`
	// After limits the restore to keys that were written or deleted in the source after this revision. 0 means all
	// keys.
	After int64 `json:"after,omitempty"`
	// Revision, unless it is 0, restores the keys as they were at that revision. They are read from the history in
	// From, or from the cluster's own history if From is empty.
	Revision int64 `json:"revision,omitempty"`
	// TellLeft asks for a final comparison after the restore. The keys that still differ are reported with
	// Difference.Left set.
	TellLeft bool `json:"tell_left,omitempty"`
	// KeysOnly asks for differences without their values. A value is then empty if the key exists, and null as usual if
	// it does not.
	KeysOnly bool `json:"keys_only,omitempty"`
	// Reuse lets the agent keep the comparison that it makes for a check, and use it for the same request with Since
	// set to the check's Revision. That second request may then report only the keys that have Difference.Left set.
	Reuse bool `json:"reuse,omitempty"`
	// OtherFleet says that the source is a snapshot of another fleet, which the operator has accepted. The agent only
	// records it with an unfinished restore, and reports it in [Restored].
	OtherFleet bool `json:"other_fleet,omitempty"`
	// Resume is the ID of an unfinished restore to continue. All other fields except Check are then ignored.
	Resume string `json:"resume,omitempty"`
	// ID identifies a new operation, so that the caller can find it in [Operations]. If it is "", the agent generates
	// one.
	ID string `json:"id,omitempty"`
}

// UndoSuffix is appended to the name of the snapshot that was taken before a restore. The result names a source that
// undoes only that restore.
const UndoSuffix = ".undo"

// Snapshot returns From without UndoSuffix.
func (r Restoring) Snapshot() string { return strings.TrimSuffix(r.From, UndoSuffix) }

// IsUndo reports whether the request undoes a restore. A request with a revision does not, because it reads the
// snapshot's history instead.
func (r Restoring) IsUndo() bool { return r.Snapshot() != r.From && r.Revision == 0 }

// Outside describes etcd data that is not stored by any board, such as the data on an old SD card. In a salvage
// request, it is sent ahead of the data itself.
type Outside struct {
	Path   string `json:"path"`   // the location of the data, for use in messages
	Size   int64  `json:"size"`   // the size of its database in bytes
	Prefix string `json:"prefix"` // compare only keys with this prefix, or all keys if it is ""
	// After is the same as in [Restoring].
	After int64 `json:"after,omitempty"`
}

// Difference is a key that differs between the source of a restore and the running cluster. In JSON, keys and values
// are in base64, as etcdctl writes them.
type Difference struct {
	Key         []byte `json:"key"`
	Old         []byte `json:"old"`          // the value in the source, or null if the key is not there
	OldRevision int64  `json:"old_revision"` // the revision of the key's last change in the source
	Now         []byte `json:"now"`          // the value in the cluster, or null if the key is not there
	NowRevision int64  `json:"now_revision"`
	// Left is true if a client wrote or deleted the key during the restore. The client's change is kept.
	Left bool `json:"left,omitempty"`
	// Held is true if the key is attached to a live lease. A restore does not change such a key.
	Held bool `json:"held,omitempty"`
}

// After reports whether the difference comes from a write or deletion in the source after the given revision. The
// source must have had the same keys as the cluster up to that revision, and must reach beyond it. Every difference
// counts as being after revision 0.
func (d Difference) After(revision int64) bool {
	return revision == 0 || bootstrap.Suspicion{Since: revision}.Lost(d.OldRevision, d.NowRevision)
}

// Restored is the result of a restore.
type Restored struct {
	// Saved is the snapshot that was taken before the restore. It is "" if nothing had to be changed.
	Saved string `json:"saved"`
	// Returned counts the keys that were missing from the cluster.
	Returned int `json:"returned"`
	// Changed counts the keys that had a different value.
	Changed int `json:"changed"`
	// Removed counts the keys that are not in the source.
	Removed int `json:"removed"`
	// Left counts those of the keys above that a client changed during the restore, and that keep the client's change.
	Left int `json:"left"`
	// Revision is the cluster's revision with which the source was compared.
	Revision int64 `json:"revision,omitempty"`
	// Expired counts the keys in the cluster's history that are skipped because their leases have expired.
	Expired int `json:"expired,omitempty"`
	// Held counts the keys that are skipped because restoring them would detach them from a live lease.
	Held int `json:"held,omitempty"`
	// NoLog is true if the source's raft log is missing or damaged, so that its last writes may be missing.
	NoLog bool `json:"no_log,omitempty"`
	// Undo is the source to restore from in order to undo only the writes of this restore. It is "" if the snapshot has
	// no .written file.
	Undo string `json:"undo,omitempty"`
	// Refusal says why the keys cannot be restored, and what to do about it. It is "" if they can be restored.
	Refusal string `json:"refusal,omitempty"`
	// Refused has the structured form of Refusal.
	Refused *problem.Fields `json:"refused,omitempty"`
	// Unfinished is the ID with which a failed restore can be resumed. It is "" if the restore cannot be resumed.
	Unfinished string `json:"unfinished,omitempty"`
	// From, Prefix and OtherFleet repeat the original request when a restore is resumed.
	From       string `json:"from,omitempty"`
	Prefix     string `json:"prefix,omitempty"`
	OtherFleet bool   `json:"other_fleet,omitempty"`
}

// Err returns the refusal as an error that wraps ErrRefused, or nil if there is none.
func (r Restored) Err() error { return r.Refused.Refusal(r.Refusal).Err() }

// ArchiveEntry is an entry of the archive, which contains the etcd data that a board has stopped using.
type ArchiveEntry struct {
	Name    string    `json:"name"`
	At      time.Time `json:"at"`      // when it was archived, by the board's clock, or zero if unknown
	Why     string    `json:"why"`     // the state in which the board archived it, or "" if unknown
	Cluster string    `json:"cluster"` // the ID of the data's cluster, or "" if unknown
	Size    int64     `json:"size"`    // its size on disk in bytes
}

// restoreRequest is the body of a restore request.
type restoreRequest struct {
	Restoring
	// TellWaits asks for lines with Waiting set. An agent with 0.6.0 sends them only on request.
	TellWaits bool `json:"tell_waits,omitempty"`
}

// restoreLine is one line of the response to a restore. The differences come first, and the last line has the result
// and any error.
type restoreLine struct {
	Difference *Difference `json:"difference,omitempty"`
	Waiting    string      `json:"waiting,omitempty"` // see OnWait
	Done       *Restored   `json:"done,omitempty"`
	lineFailure
}

// lineFailure is the error in the last line of a streamed response. It cannot be an HTTP status, because that was sent
// long before.
type lineFailure struct {
	Failed  string          `json:"failed,omitempty"`
	Refusal *problem.Fields `json:"refusal,omitempty"`
	Steps   problem.Steps   `json:"steps,omitempty"` // the remedy of a wait, or of an error other than a refusal
}

func lineFailureOf(err error) lineFailure {
	if p := problem.Refused(err); p.ID != "" {
		return lineFailure{Failed: p.Text(), Refusal: p.Fields()}
	} else if err != nil {
		return lineFailure{Failed: err.Error(), Steps: problem.Of(err).Remedy.Steps}
	}
	return lineFailure{}
}

func (f lineFailure) err() error {
	switch {
	case f.Failed == "":
		return nil
	case f.Refusal != nil:
		return f.Refusal.Refusal(f.Failed).Err()
	}
	return advised(f.Failed, f.Steps)
}

// HandleRestore serves [Client.Restore].
func (s *Server) HandleRestore(do func(ctx context.Context, how Restoring, tell func(Difference) error) (Restored, error)) {
	serve := func(ctx context.Context, w http.ResponseWriter, how restoreRequest) {
		if how.TellWaits {
			ctx = OnWait(ctx, func(why error) {
				// The restore continues whether or not the line arrives.
				_ = json.NewEncoder(w).Encode(restoreLine{Waiting: why.Error(), Steps: problem.Of(why).Remedy.Steps})
				_ = http.NewResponseController(w).Flush()
			})
		}
		tellDifferences(w, func(tell func(Difference) error) (Restored, error) { return do(ctx, how.Restoring, tell) })
	}
	s.receive(restore, serve)
	s.receive(resumeRestore, serve)
}

// HandleSalvage serves [Client.Salvage].
func (s *Server) HandleSalvage(do func(ctx context.Context, what Outside, packed io.Reader,
	tell func(Difference) error) (Restored, error)) {
	s.handle(salvage.route, func(w http.ResponseWriter, r *http.Request) {
		var what Outside
		decoder := json.NewDecoder(io.LimitReader(r.Body, maxRequest))
		if err := decoder.Decode(&what); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		packed := io.MultiReader(decoder.Buffered(), r.Body)
		tellDifferences(w, func(tell func(Difference) error) (Restored, error) { return do(r.Context(), what, packed, tell) })
	})
}

// tellDifferences writes a response with one line for each difference, and a last line with the result.
func tellDifferences(w http.ResponseWriter, find func(tell func(Difference) error) (Restored, error)) {
	lines := json.NewEncoder(w)
	done, err := find(func(d Difference) error { return lines.Encode(restoreLine{Difference: &d}) })
	// If the client has disconnected, there is nobody to report the error to.
	_ = lines.Encode(restoreLine{Done: &done, lineFailure: lineFailureOf(err)})
}

// Restore asks this board to restore keys, calls tell for each key that differs, and waits as long as ctx allows. Some
// keys may have been changed even if it returns an error, and the result then says how many.
func (c *Client) Restore(ctx context.Context, how Restoring, tell func(Difference)) (Restored, error) {
	r := restore
	if how.Resume != "" {
		r = resumeRestore
	}
	resp, err := c.open(ctx, r, restoreRequest{Restoring: how, TellWaits: true})
	if err != nil {
		return Restored{}, err
	}
	return readDifferences(ctx, resp, tell)
}

// Salvage sends this board the data of a stopped etcd, as packed by snapshots.Outside, and calls tell for each key that
// differs from the cluster. It changes neither that data nor the cluster.
func (c *Client) Salvage(ctx context.Context, what Outside, packed io.Reader, tell func(Difference)) (Restored, error) {
	_, head, err := salvage.encode(what)
	if err != nil {
		return Restored{}, err
	}
	resp, err := c.request(ctx, salvage.route, nil, io.MultiReader(head, packed))
	if err != nil {
		return Restored{}, err
	}
	return readDifferences(ctx, resp, tell)
}

// readDifferences reads the response that tellDifferences writes, and closes it.
func readDifferences(ctx context.Context, resp *http.Response, tell func(Difference)) (Restored, error) {
	defer resp.Body.Close()
	for lines := json.NewDecoder(resp.Body); ; {
		var line restoreLine
		err := lines.Decode(&line)
		switch {
		case errors.Is(err, io.EOF):
			return Restored{}, fromBoard(resp, errors.New("the agent stopped before the operation had finished"))
		case err != nil:
			return Restored{}, fmt.Errorf("cannot read the agent's response: %w", err)
		case line.Difference != nil:
			tell(*line.Difference)
		case line.Waiting != "":
			SayWait(ctx, advised(line.Waiting, line.Steps))
		default:
			return *line.Done, fromBoard(resp, line.err())
		}
	}
}
