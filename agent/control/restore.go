package control

import (
	"bytes"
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

// Restoring is what goes with the order to bring keys of the cluster back to what old data has.
type Restoring struct {
	From    string `json:"from"`    // a snapshot that this board keeps, or an entry of its archive
	Prefix  string `json:"prefix"`  // only keys that begin with it; "": all
	Missing bool   `json:"missing"` // only keys that the cluster does not have: nothing is overwritten or removed
	Check   bool   `json:"check"`   // change nothing, and tell what would be changed
	// Since is the revision after which the writes of clients are left alone, usually the Revision of an earlier check.
	// 0: the cluster's revision when the order arrives.
	Since int64 `json:"since,omitempty"`
	// After limits the order to keys that the old data wrote or deleted after this revision; 0: all keys.
	After int64 `json:"after,omitempty"`
	// Revision takes the old data from the history in From or, without From, from the cluster's own; 0: it does not.
	Revision int64 `json:"revision,omitempty"`
	// TellLeft asks for a last comparison after the changes. The keys that it finds are told with Left set.
	TellLeft bool `json:"tell_left,omitempty"`
	// KeysOnly asks for differences whose values are empty, or null as usual. An older agent sends the values.
	KeysOnly bool `json:"keys_only,omitempty"`
	// Reuse lets the agent keep the comparison of a check for the same order with Since set to the check's Revision.
	// That order may then tell only the keys with Left set. An older agent compares again.
	Reuse bool `json:"reuse,omitempty"`
	// Resume is the ID of an unfinished restore, which is finished. Of the other fields only Check counts then.
	Resume string `json:"resume,omitempty"`
	// ID names a new order, so that its sender can find it in LongOrders; "": the agent draws one.
	ID string `json:"id,omitempty"`
}

// UndoSuffix turns the name of the snapshot from before a restore into the source that undoes only that restore.
const UndoSuffix = ".undo"

// Snapshot returns From without UndoSuffix.
func (r Restoring) Snapshot() string { return strings.TrimSuffix(r.From, UndoSuffix) }

// IsUndo reports whether the order undoes a restore. With a revision it reads the snapshot's history instead.
func (r Restoring) IsUndo() bool { return r.Snapshot() != r.From && r.Revision == 0 }

// Outside is what goes before data of etcd that no board keeps, such as that on an old card.
type Outside struct {
	Path   string `json:"path"`   // where it lies, for messages
	Size   int64  `json:"size"`   // bytes of its database
	Prefix string `json:"prefix"` // only keys that begin with it; "": all
	// After is as in Restoring. An older agent tells all keys.
	After int64 `json:"after,omitempty"`
}

// Difference is a key that old data and the cluster do not hold alike. Keys and values are in base64, as etcdctl writes
// them.
type Difference struct {
	Key         []byte `json:"key"`
	Old         []byte `json:"old"`          // null: the old data does not have the key
	OldRevision int64  `json:"old_revision"` // of its last change there
	Now         []byte `json:"now"`          // null: the cluster does not have the key
	NowRevision int64  `json:"now_revision"`
	Left        bool   `json:"left,omitempty"` // a client wrote or deleted the key during the restore, and that stands
	Held        bool   `json:"held,omitempty"` // a live lease holds the key, so a restore leaves it alone
}

// After reports whether the difference comes from a write or deletion that the old data made after a revision, up to
// which it had the same keys as the cluster. Every difference is after revision 0. The old data must reach beyond that
// revision.
func (d Difference) After(revision int64) bool {
	return revision == 0 || bootstrap.Suspicion{Since: revision}.Lost(d.OldRevision, d.NowRevision)
}

// Restored is what came of it.
type Restored struct {
	Saved    string `json:"saved"`              // the snapshot that was taken before; "": nothing had to be changed
	Returned int    `json:"returned"`           // keys that the cluster did not have
	Changed  int    `json:"changed"`            // keys that had another value
	Removed  int    `json:"removed"`            // keys that the old data does not have
	Left     int    `json:"left"`               // keys of all those that somebody changed meanwhile, and that stay so
	Revision int64  `json:"revision,omitempty"` // of the cluster, with which the old data was compared
	// Expired counts the keys of the cluster's history that are left out because their leases have ended.
	Expired int `json:"expired,omitempty"`
	// Held counts the keys that are left out because a restore would take them from a live lease.
	Held int `json:"held,omitempty"`
	// NoLog says that the log of the old data is gone or damaged, so that its last writes may be missing.
	NoLog bool `json:"no_log,omitempty"`
	// Undo is the source of a restore that takes back only the writes of this one. An older agent sends none.
	Undo string `json:"undo,omitempty"`
	// Refusal says why the keys cannot be restored, and what helps; "" if they can.
	Refusal string `json:"refusal,omitempty"`
	// Refused has the fields of Refusal; an older agent sends none.
	Refused *problem.Fields `json:"refused,omitempty"`
	// Unfinished is the ID with which a failed restore can be resumed; "" if it cannot.
	Unfinished string `json:"unfinished,omitempty"`
	// From and Prefix are those of the order that was resumed.
	From   string `json:"from,omitempty"`
	Prefix string `json:"prefix,omitempty"`
}

// Err returns the refusal as an error that wraps ErrRefused, or nil.
func (r Restored) Err() error { return r.Refused.Refusal(r.Refusal).Err() }

// Aside is an entry of the archive: data that a board gave up.
type Aside struct {
	Name    string    `json:"name"`
	At      time.Time `json:"at"`      // when it was set aside, by the board's clock; zero: not known
	Why     string    `json:"why"`     // the row that gave it up; "": not known
	Cluster string    `json:"cluster"` // "": not known
	Size    int64     `json:"size"`    // bytes on the disk
}

const (
	restorePath = "/v1/restore"
	archivePath = "/v1/archive"
	// restoreRestPath is restorePath for Restoring.Resume, which an older agent would ignore.
	restoreRestPath = "/v1/restore/resume"
	salvagePath     = "/v1/salvage"
)

// restoreRequest is the body of a request to restore.
type restoreRequest struct {
	Restoring
	// TellWaits asks for lines with Waiting, which an older command cannot read.
	TellWaits bool `json:"tell_waits,omitempty"`
}

// restoreLine is one line of the answer to a restore: differences, then what came of it or what it failed of.
type restoreLine struct {
	Difference *Difference `json:"difference,omitempty"`
	Waiting    string      `json:"waiting,omitempty"` // see OnWait
	Done       *Restored   `json:"done,omitempty"`
	lineFailure
}

// lineFailure is the error in the last line of an answer, whose status was sent long before.
type lineFailure struct {
	Failed  string          `json:"failed,omitempty"`
	Refusal *problem.Fields `json:"refusal,omitempty"`
	Steps   problem.Steps   `json:"steps,omitzero"` // of an error that is no refusal
}

func lineFailureOf(err error) lineFailure {
	if p := problem.Refused(err); p.ID != "" {
		return lineFailure{Failed: p.Text(), Refusal: p.Fields()}
	} else if err != nil {
		return lineFailure{Failed: err.Error(), Steps: problem.RemedyOf(err).Steps()}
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

func handleRestore(mux *http.ServeMux, k Keeper) {
	answer(mux, archivePath, k.Archive)
	for _, path := range []string{restorePath, restoreRestPath} {
		receive(mux, path, maxOrder, func(ctx context.Context, w http.ResponseWriter, how restoreRequest) {
			if how.TellWaits {
				ctx = OnWait(ctx, func(why string) {
					// The restore goes on whether or not the line arrives.
					_ = json.NewEncoder(w).Encode(restoreLine{Waiting: why})
					_ = http.NewResponseController(w).Flush()
				})
			}
			tellDifferences(w, func(tell func(Difference) error) (Restored, error) {
				return k.Restore(ctx, how.Restoring, tell)
			})
		})
	}
	mux.HandleFunc("POST "+salvagePath, func(w http.ResponseWriter, r *http.Request) {
		var what Outside
		order := json.NewDecoder(io.LimitReader(r.Body, maxOrder))
		if err := order.Decode(&what); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		packed := io.MultiReader(order.Buffered(), r.Body)
		tellDifferences(w, func(tell func(Difference) error) (Restored, error) {
			return k.Salvage(r.Context(), what, packed, tell)
		})
	})
}

// tellDifferences answers with a line for each difference, and one for what came of it all.
func tellDifferences(w http.ResponseWriter, find func(tell func(Difference) error) (Restored, error)) {
	lines := json.NewEncoder(w)
	done, err := find(func(d Difference) error { return lines.Encode(restoreLine{Difference: &d}) })
	// A reader that went away is its own problem.
	_ = lines.Encode(restoreLine{Done: &done, lineFailure: lineFailureOf(err)})
}

// Archive lists what this board gave up and still has.
func (c *Client) Archive(ctx context.Context) (list []Aside, err error) {
	return list, c.get(ctx, archivePath, &list)
}

// Restore has this board bring keys back, calls tell with each key that differs, and waits as long as ctx allows. After
// an error some keys may have been changed: what is returned says how many.
func (c *Client) Restore(ctx context.Context, how Restoring, tell func(Difference)) (Restored, error) {
	body, err := json.Marshal(restoreRequest{Restoring: how, TellWaits: true})
	if err != nil {
		return Restored{}, fmt.Errorf("internal error: cannot encode the restore request to the agent: %w", err)
	}
	path := restorePath
	if how.Resume != "" {
		path = restoreRestPath
	}
	return c.differences(ctx, path, bytes.NewReader(body), tell)
}

// Salvage sends this board the data of a stopped etcd, packed by snapshots.Outside, and calls tell with each key that
// the cluster does not hold alike. Neither of them is changed.
func (c *Client) Salvage(ctx context.Context, what Outside, packed io.Reader, tell func(Difference)) error {
	_, err := c.SalvageWithResult(ctx, what, packed, tell)
	return err
}

// differences sends a request, and reads what tellDifferences answers.
func (c *Client) differences(ctx context.Context, path string, body io.Reader, tell func(Difference)) (Restored,
	error) {
	resp, err := c.withoutTimeout().do(ctx, http.MethodPost, path, body)
	if err != nil {
		return Restored{}, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusConflict {
		return Restored{}, failure(resp)
	}
	if resp.StatusCode != http.StatusOK {
		return Restored{}, fromBoard(resp, fmt.Errorf("the agent rejected the request to compare keys: %s", resp.Status))
	}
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
			SayWait(ctx, line.Waiting)
		default:
			return *line.Done, fromBoard(resp, line.err())
		}
	}
}
