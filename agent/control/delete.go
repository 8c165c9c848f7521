package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// Deleting is a request to delete all keys with a prefix.
type Deleting struct {
	Prefix  []byte `json:"prefix"`
	All     bool   `json:"all"` // delete all keys, instead of those with Prefix
	Compact bool   `json:"compact"`
	// Resume is the ID of an unfinished deletion to continue. Its original request replaces the fields above, and keys
	// that were written after that request are not deleted.
	Resume   string        `json:"resume,omitempty"`
	Check    bool          `json:"check"`        // only count the keys
	Patience time.Duration `json:"patience"`     // how long to wait while there is no progress
	ID       string        `json:"id,omitempty"` // see [Restoring.ID]
}

// Deleted is the progress of a deletion.
type Deleted struct {
	Found int64 `json:"found"`
	// Revision is the revision at which the keys were found. For a resumed deletion, it is that of the original
	// request.
	Revision int64 `json:"revision"`
	Deleted  int64 `json:"deleted"`
	Left     int64 `json:"left"`
	// Compacted is true after a compaction. In a progress report, it means that the compaction has begun.
	Compacted bool `json:"compacted"`
}

// Deletion is one line of the response to [Deleting].
type Deletion struct {
	Deleted
	Request    Deleting `json:"order,omitzero"`       // the original request, in the last line only
	Unfinished string   `json:"unfinished,omitempty"` // the ID with which a failed deletion can be resumed
}

// ErrStalled means that an operation has made no progress for as long as the request allowed.
var ErrStalled = errors.New("no progress")

// MarkStalled returns an error that matches [ErrStalled] and has the same text as err.
func MarkStalled(err error) error { return stalledError{err} }

type stalledError struct{ error }

func (stalledError) Unwrap() error { return ErrStalled }

type deleteLine struct {
	Deletion
	Last    bool `json:"last,omitempty"`
	Stalled bool `json:"stalled,omitempty"`
	lineFailure
}

// HandleDelete serves [Client.Delete]. do calls progress after each batch.
func (s *Server) HandleDelete(do func(ctx context.Context, request Deleting, progress func(Deleted)) (Deletion, error)) {
	s.receive(deleteKeys, func(ctx context.Context, w http.ResponseWriter, request Deleting) {
		// Write errors can be ignored, because ctx is cancelled when the client disconnects.
		lines := json.NewEncoder(w)
		done, err := do(ctx, request, func(so Deleted) {
			_ = lines.Encode(deleteLine{Deleted: so})
			_ = http.NewResponseController(w).Flush()
		})
		_ = lines.Encode(deleteLine{done, true, errors.Is(err, ErrStalled), lineFailureOf(err)})
	})
}

// Delete asks this board to delete keys, and waits as long as ctx allows. The deletion stops when ctx ends, and all
// boards then report it as unfinished. After an error, the result gives a lower bound for the number of deleted keys.
func (c *Client) Delete(ctx context.Context, request Deleting, progress func(Deleted)) (last Deletion, err error) {
	resp, err := c.open(ctx, deleteKeys, request)
	if err != nil {
		return last, err
	}
	defer resp.Body.Close()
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
