package control

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// Deleting is the order to delete all keys with a prefix.
type Deleting struct {
	Prefix  []byte `json:"prefix"`
	All     bool   `json:"all"` // in place of Prefix
	Compact bool   `json:"compact"`
	// Resume is the ID of an unfinished deletion, whose order replaces the fields above. It spares the keys that were
	// written after that order.
	Resume   string        `json:"resume,omitempty"`
	Check    bool          `json:"check"`        // only count the keys
	Patience time.Duration `json:"patience"`     // how long to wait without progress
	ID       string        `json:"id,omitempty"` // as in Restoring
}

// Deleted says how far a deletion is.
type Deleted struct {
	Found     int64 `json:"found"`
	Revision  int64 `json:"revision"` // at which they were found; for a resumption, by the first order
	Deleted   int64 `json:"deleted"`
	Left      int64 `json:"left"`
	Compacted bool  `json:"compacted"` // while the order runs: the compaction has begun
}

// Deletion is a line of the answer to [Deleting].
type Deletion struct {
	Deleted
	Order      Deleting `json:"order,omitzero"`       // in the last line: as it was first given
	Unfinished string   `json:"unfinished,omitempty"` // the ID with which a failed deletion can be resumed
	Untracked  bool     `json:"-"`                    // the caller has deleted the keys itself, so no board knows of a failure
}

// Deleter is an Agent that deletes keys. It calls progress after each piece.
type Deleter interface {
	Delete(ctx context.Context, order Deleting, progress func(Deleted)) (Deletion, error)
}

// ErrStalled says that an order made no progress for as long as it was to wait.
var ErrStalled = errors.New("no progress")

// MarkStalled marks an error as [ErrStalled], and leaves its text alone.
func MarkStalled(err error) error { return stalledError{err} }

type stalledError struct{ error }

func (stalledError) Unwrap() error { return ErrStalled }

const deletePath = "/v1/delete"

type deleteLine struct {
	Deletion
	Last    bool `json:"last,omitempty"`
	Stalled bool `json:"stalled,omitempty"`
	lineFailure
}

func handleDelete(mux *http.ServeMux, d Deleter) {
	receive(mux, deletePath, maxOrder, func(ctx context.Context, w http.ResponseWriter, order Deleting) {
		// A reader that went away ends ctx.
		lines := json.NewEncoder(w)
		done, err := d.Delete(ctx, order, func(so Deleted) {
			_ = lines.Encode(deleteLine{Deletion: Deletion{Deleted: so}})
			_ = http.NewResponseController(w).Flush()
		})
		_ = lines.Encode(deleteLine{done, true, errors.Is(err, ErrStalled), lineFailureOf(err)})
	})
}

// Delete has this board delete keys, and waits as long as ctx allows. The deletion stops when ctx ends, and all boards
// then report it as unfinished. After an error, the result says how many keys are gone at least.
func (c *Client) Delete(ctx context.Context, order Deleting, progress func(Deleted)) (last Deletion, err error) {
	body, err := json.Marshal(order)
	if err != nil {
		return last, fmt.Errorf("internal error: cannot encode the delete request to the agent: %w", err)
	}
	resp, err := c.withoutTimeout().do(ctx, http.MethodPost, deletePath, bytes.NewReader(body))
	if err != nil {
		return last, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return last, failure(resp)
	}
	for lines := json.NewDecoder(resp.Body); ; {
		var line deleteLine
		switch err := lines.Decode(&line); {
		case ctx.Err() != nil && err != nil:
			return last, ctx.Err()
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return last, fromBoard(resp, errors.New("the agent stopped before the deletion had finished"))
		case err != nil:
			return last, fmt.Errorf("cannot read the agent's response: %w", err)
		case line.Stalled:
			return line.Deletion, MarkStalled(fromBoard(resp, line.err()))
		case line.Last:
			return line.Deletion, fromBoard(resp, line.err())
		}
		last = line.Deletion
		progress(last.Deleted)
	}
}
