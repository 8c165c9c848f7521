// Package resumable makes sure that an operation of several steps, such as a restore, cannot stop halfway without
// anyone noticing.
//
// [Tracker.Begin] records the operation in the fleet's replicated ledger before its first step. If the operation stops,
// every board warns about it until it is resumed, superseded or dismissed. Package bootstrap defines the entries
// (Operation) and the warning.
//
// The data needed to resume stays on the board that ran the operation, in files named after it: a note and, for a
// restore, the plan. The tracker removes them when the operation is over. After [Run.EnableAutoResume], an operation
// resumes by itself when the agent restarts.
package resumable

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// Tracker follows the long operations of this board. It is safe for concurrent use.
type Tracker struct {
	ledger *peer.Replica[bootstrap.Ledger]
	dir    string

	mu      sync.Mutex
	self    bootstrap.Operation   // only Board, Name and Cluster
	running map[string]bool       // by ID
	tidied  []bootstrap.Operation // the ledger's entries at the last removal of files
	closed  bool
}

// New returns a tracker whose files lie in dir, which need not exist.
func New(ledger *peer.Replica[bootstrap.Ledger], dir string) *Tracker {
	return &Tracker{ledger: ledger, dir: dir, running: map[string]bool{}}
}

// Subject returns the digest of what an operation changes.
func Subject(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:8])
}

// Check marks the operations that an earlier run of the agent has left, and removes the files of those that are over.
// The loop calls it in each pass. cluster is "" while it is unknown.
func (t *Tracker) Check(board, name, cluster string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.self.Board, t.self.Name = board, name
	if cluster != "" {
		t.self.Cluster = cluster
	}
	all := t.ledger.Read()
	open := all.OpenOperations()
	for _, o := range open {
		if o.Board == board && !t.running[o.ID] && o.Stage < bootstrap.OperationStopped && !t.resumesAfterRestart(o) {
			t.advance(o, t.stoppedStage(o))
		}
	}
	if slices.Equal(all.Operations, t.tidied) {
		return
	}
	t.tidied = all.Operations
	files, _ := os.ReadDir(t.dir) // files that stay are tried again at the next change
	for _, f := range files {
		id, _, _ := strings.Cut(f.Name(), ".")
		if !t.running[id] && !slices.ContainsFunc(open, func(o bootstrap.Operation) bool { return o.ID == id }) {
			_ = durable.Remove(filepath.Join(t.dir, f.Name()))
		}
	}
}

// stoppedStage says whether an operation can be resumed. Its revisions mean nothing in another cluster.
func (t *Tracker) stoppedStage(o bootstrap.Operation) bootstrap.OperationStage {
	if (t.self.Cluster == "" || t.self.Cluster == o.Cluster) && wholefile.Exists(t.note(o.ID)) {
		return bootstrap.OperationResumable
	}
	return bootstrap.OperationStopped
}

func (t *Tracker) note(id string) string { return filepath.Join(t.dir, id+".json") }

func (t *Tracker) advance(o bootstrap.Operation, to bootstrap.OperationStage) {
	if o.Stage = to; to == bootstrap.OperationOver {
		o.Command = "" // it may name a user of etcd, and the ledger is part of bug reports
	}
	t.ledger.Add(bootstrap.Ledger{Operations: []bootstrap.Operation{o}})
}

// All returns the entries of all boards. One that is over stays until its board begins another operation.
func (t *Tracker) All() []bootstrap.Operation { return t.ledger.Read().Operations }

const idLetters = 6

// Begin enters a new operation. A disk that takes no writes does not stop it, because a deletion may be what makes
// room; the other boards then still hold the entry.
func (t *Tracker) Begin(command, subject string) *Run { return t.BeginAs("", command, subject, "") }

// BeginAs is Begin with the ID that the caller has chosen, if that is well formed and not in use. The operation changes
// only keys that begin with prefix.
func (t *Tracker) BeginAs(id, command, subject, prefix string) *Run {
	t.mu.Lock()
	defer t.mu.Unlock()
	verb, _, _ := strings.Cut(command, " ")
	if drawn, ok := strings.CutPrefix(id, verb+"-"); !ok || len(drawn) != idLetters ||
		strings.Trim(drawn, "abcdefghijklmnopqrstuvwxyz234567") != "" ||
		slices.ContainsFunc(t.All(), func(o bootstrap.Operation) bool { return o.ID == id }) {
		id = verb + "-" + strings.ToLower(rand.Text()[:idLetters])
	}
	o := t.self
	o.ID, o.Command, o.Subject = id, command, subject
	o.PrefixLength, o.PrefixDigest = len(prefix), Subject(id, prefix)
	_ = durable.MkdirAll(t.dir, 0o700) // without it the operation cannot be resumed, and its warning says so
	return t.start(o)
}

func (t *Tracker) start(o bootstrap.Operation) *Run {
	o = t.ledger.Read().Begun(o)
	t.running[o.ID] = true
	t.advance(o, bootstrap.OperationRuns)
	return &Run{tracker: t, operation: o}
}

// Resume takes up an operation that has stopped on this board. With check it leaves the entry as it is, and the caller
// only reads the operation's files.
func (t *Tracker) Resume(command, id string, check bool) (*Run, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	open := t.ledger.Read().OpenOperations()
	i := slices.IndexFunc(open, func(o bootstrap.Operation) bool { return o.ID == id && o.Command == command })
	var why string
	switch {
	case i < 0:
		why = fmt.Sprintf("there is no unfinished %s operation with the ID %q", command, id)
	case open[i].Board != t.self.Board:
		why = "operation " + id + " was started on " + open[i].Name + ", and only that board can resume it"
	case t.running[id]:
		return nil, problem.ResumeRefused.Found("operation " + id + " is still running. Wait for it to finish").Err()
	case open[i].Stage != bootstrap.OperationResumable && !t.resumesAfterRestart(open[i]):
		why = "operation " + id + " cannot be resumed. Either its progress was not saved, it was for another " +
			"cluster, or some of its keys have been restored or deleted since"
	case check:
		return &Run{tracker: t, operation: open[i]}, nil
	default:
		if open[i].Stage != bootstrap.OperationRuns {
			_ = durable.Remove(t.autoResumeFile(id)) // an earlier attempt's; the caller decides anew
		}
		return t.start(open[i]), nil
	}
	return nil, problem.ResumeRefused.Found(why).Because(problem.NothingToResume.Remedy()).Err()
}

// Fulfilled ends the stopped operations of all boards that have this subject, or that an operation with it undoes.
func (t *Tracker) Fulfilled(subject string) {
	t.settle(func(o bootstrap.Operation) bool { return o.Subject == subject || o.Undo == subject })
}

// EndVoid ends the operations that the present plan makes void, so that they stay over under later plans.
func (t *Tracker) EndVoid(s bootstrap.State) {
	t.settle(func(o bootstrap.Operation) bool { return o.Void(s.Plan) })
}

// Dismiss ends the report of an operation of any board.
func (t *Tracker) Dismiss(id string) error {
	if t.settle(func(o bootstrap.Operation) bool { return o.ID == id }) {
		return nil
	}
	return problem.ResumeRefused.Found(fmt.Sprintf("there is no interrupted operation with the ID %q", id)).
		Because(problem.NothingToResume.Remedy()).Err()
}

func (t *Tracker) settle(is func(bootstrap.Operation) bool) (found bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, o := range t.ledger.Read().OpenOperations() {
		if is(o) && !t.running[o.ID] {
			t.advance(o, bootstrap.OperationOver)
			found = true
		}
	}
	return found
}

// Run is one attempt at an operation.
type Run struct {
	tracker   *Tracker
	operation bootstrap.Operation
	stopped   func() bool        // see EnableAutoResume
	earlier   []earlierOperation // see WatchEarlier
}

// ID returns the name by which the owner knows the operation.
func (r *Run) ID() string { return r.operation.ID }

// Note returns the path of the file whose presence makes the operation resumable.
func (r *Run) Note() string { return r.tracker.note(r.operation.ID) }

// Plan returns the path of a further file of the operation.
func (r *Run) Plan() string { return filepath.Join(r.tracker.dir, r.operation.ID+".plan") }

// UndoneBy records the subject of the operation that undoes this one.
func (r *Run) UndoneBy(subject string) {
	r.operation.Undo = subject
	r.tracker.advance(r.operation, bootstrap.OperationRuns)
}

// Finish says that the operation has run to its end.
func (r *Run) Finish() {
	r.operation.Done = true
	r.Drop()
	r.tracker.Fulfilled(r.operation.Subject)
}

// Drop ends an operation of which nothing is left to report.
func (r *Run) Drop() { r.end(func() bootstrap.OperationStage { return bootstrap.OperationOver }) }

// Stop says that the operation has stopped before its end, and reports whether it can be resumed.
func (r *Run) Stop() (resumable bool) {
	return r.end(r.stopStage) != bootstrap.OperationStopped
}

func (r *Run) end(stage func() bootstrap.OperationStage) bootstrap.OperationStage {
	r.tracker.mu.Lock()
	defer r.tracker.mu.Unlock()
	delete(r.tracker.running, r.operation.ID)
	to := stage()
	r.tracker.advance(r.operation, to)
	return to
}
