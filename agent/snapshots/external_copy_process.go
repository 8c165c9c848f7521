package snapshots

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"path/filepath"
	"time"

	"muster/agent/control"
	"muster/agent/statedir"
)

// ErrHangs says that the medium for copies has stopped answering.
var ErrHangs = errors.New("is not responding")

// Courier works on another medium through a child process, which runs [ServeCourier]. A system call on a dead share or
// stick may never return, and no signal ends it. A process with such a thread cannot exit, and keeps its ports and
// locks, so the agent itself never touches the medium. A Courier is not safe for concurrent use.
type Courier struct {
	Argv     []string
	Patience time.Duration // how long the child may go without progress

	ended chan struct{} // closed when the last child has exited
}

// Delivery is the result of a visit to the medium.
type Delivery struct {
	Mounted bool   `json:"mounted"`
	Missing bool   `json:"missing"`          // the directory does not exist
	Absent  bool   `json:"absent,omitempty"` // it is known that no medium is there, which an error alone does not prove
	Denied  bool   `json:"denied,omitempty"` // the agent's user may not enter a directory on the way
	Path    string `json:"path"`             // of the copy; "" none
	New     bool   `json:"new"`              // that copy was not there before
	// Local says where the medium lies if its copies are not external, such as "in memory (tmpfs at /mnt)".
	Local string `json:"local,omitempty"`
}

type copyRequest struct {
	Store    string           `json:"store"`
	Dir      string           `json:"dir"`
	Board    string           `json:"board"`
	Snapshot control.Snapshot `json:"snapshot"`
	Dump     *dumpRequest     `json:"dump,omitempty"` // is copied instead
}

// courierLine is one line of the child's output. Every line counts as progress.
type courierLine struct {
	Delivery
	Done   bool   `json:"done"`
	Failed string `json:"failed"`
}

// Stuck reports whether the last child has not exited although it was killed.
func (c *Courier) Stuck() bool {
	select {
	case <-c.ended:
		return false
	default:
		return c.ended != nil
	}
}

// Deliver checks that dir lies on another medium, and makes sure that the board's directory there has a snapshot of the
// store. With the zero snapshot it only checks. The error wraps ErrHangs if the child makes no progress.
func (c *Courier) Deliver(ctx context.Context, from *Store, known control.Snapshot,
	dir, board string) (Delivery, error) {
	return c.send(ctx, copyRequest{Store: from.dir, Dir: dir, Board: board, Snapshot: known})
}

func (c *Courier) send(ctx context.Context, request copyRequest) (Delivery, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	encoded, err := json.Marshal(request)
	if err != nil {
		return Delivery{}, err
	}
	cmd := exec.CommandContext(ctx, c.Argv[0], c.Argv[1:]...)
	cmd.Stdin = bytes.NewReader(encoded)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return Delivery{}, fmt.Errorf("cannot start the process that copies snapshots: %w", err)
	}
	lines, ended := make(chan courierLine), make(chan struct{})
	var exit error
	c.ended = ended
	go func() {
		defer close(ended)
		for said := json.NewDecoder(out); ; {
			var line courierLine
			if said.Decode(&line) != nil {
				exit = cmd.Wait()
				return
			}
			select {
			case lines <- line:
			case <-ctx.Done():
			}
		}
	}()
	for last := (courierLine{}); ; {
		select {
		case last = <-lines:
		case <-ctx.Done():
			return last.Delivery, ctx.Err()
		case <-time.After(c.Patience):
			return last.Delivery, fmt.Errorf("%s %w", request.Dir, ErrHangs)
		case <-ended:
			switch {
			case !last.Done:
				return last.Delivery, fmt.Errorf("the process that copies snapshots to the backup.to directory "+
					"exited early: %v", exit)
			case last.Failed != "":
				return last.Delivery, errors.New(last.Failed)
			}
			return last.Delivery, nil
		}
	}
}

// ServeCourier is the child process of a [Courier].
func ServeCourier(ctx context.Context, in io.Reader, out io.Writer, dump DumpSource) error {
	var e copyRequest
	if err := json.NewDecoder(in).Decode(&e); err != nil {
		return fmt.Errorf("internal error: the process that copies snapshots cannot read the agent's request: %w", err)
	}
	var line courierLine
	lines, store := json.NewEncoder(out), NewStore(e.Store)
	tell := func() error { return lines.Encode(line) }
	err := store.Medium(e.Dir)
	line.Delivery = deliveryOf(err)
	if err == nil {
		line.Local = statedir.LocalMedium(e.Dir, filepath.Dir(e.Store))
		err = tell()
	}
	if err == nil && e.Snapshot.Name != "" {
		line.Path, line.New, err = store.copyOut(ctx, e.Snapshot, e.Dir, e.Board, tell)
	}
	if err == nil && e.Dump != nil {
		line.Path, line.New, err = copyDump(ctx, e, dump, tell)
	}
	if line.Done = true; err != nil {
		line.Failed = err.Error()
	}
	return tell()
}

// deliveryOf returns what the result of [Store.Medium] says about the medium.
func deliveryOf(err error) Delivery {
	missing := errors.Is(err, fs.ErrNotExist)
	return Delivery{Mounted: err == nil, Missing: missing, Absent: missing || errors.Is(err, ErrNoMedium),
		Denied: errors.Is(err, fs.ErrPermission)}
}
