// Package longorders keeps an order of several steps from stopping halfway unnoticed. [Book.Begin] enters the order in
// the fleet's ledger before its first step. Every board warns of an entry whose order has stopped, until the order is
// resumed, replaced or dismissed; package bootstrap has the entries and the warning.
//
// What a resumption needs stays on the order's board, in files that are named after the order: a note, and for a restore
// the plan. The book removes them when the order is over. An order that is marked by [Run.Last] is resumed after a
// restart of the agent.
package longorders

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
	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/internal/durable"
	"muster/internal/problem"
)

// Book tracks the long orders of this board. It is safe for concurrent use.
type Book struct {
	ledger *peer.Replica[bootstrap.Ledger]
	dir    string

	mu      sync.Mutex
	self    bootstrap.LongOrder   // only Board, Name and Cluster
	running map[string]bool       // by ID
	tidied  []bootstrap.LongOrder // the ledger's entries at the last removal of files
	closed  bool
}

// New returns a book whose files lie in dir, which need not exist.
func New(ledger *peer.Replica[bootstrap.Ledger], dir string) *Book {
	return &Book{ledger: ledger, dir: dir, running: map[string]bool{}}
}

// Subject returns the digest of what an order changes.
func Subject(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:8])
}

// Check marks the orders that an earlier run of the agent has left, and removes the files of those that are over. The
// loop calls it in each pass. cluster is "" while it is unknown.
func (b *Book) Check(board, name, cluster string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.self.Board, b.self.Name = board, name
	if cluster != "" {
		b.self.Cluster = cluster
	}
	all := b.ledger.Read()
	open := all.OpenOrders()
	for _, o := range open {
		if o.Board == board && !b.running[o.ID] && o.Stage < bootstrap.OrderStopped && !b.lasts(o) {
			b.advance(o, b.stoppedStage(o))
		}
	}
	if slices.Equal(all.Orders, b.tidied) {
		return
	}
	b.tidied = all.Orders
	files, _ := os.ReadDir(b.dir) // files that stay are tried again at the next change
	for _, f := range files {
		id, _, _ := strings.Cut(f.Name(), ".")
		if !b.running[id] && !slices.ContainsFunc(open, func(o bootstrap.LongOrder) bool { return o.ID == id }) {
			_ = durable.Remove(filepath.Join(b.dir, f.Name()))
		}
	}
}

// stoppedStage says whether an order can be resumed. Its revisions mean nothing in another cluster.
func (b *Book) stoppedStage(o bootstrap.LongOrder) bootstrap.OrderStage {
	if (b.self.Cluster == "" || b.self.Cluster == o.Cluster) && wholefile.Exists(b.note(o.ID)) {
		return bootstrap.OrderResumable
	}
	return bootstrap.OrderStopped
}

func (b *Book) note(id string) string { return filepath.Join(b.dir, id+".json") }

func (b *Book) advance(o bootstrap.LongOrder, to bootstrap.OrderStage) {
	if o.Stage = to; to == bootstrap.OrderOver {
		o.Command = "" // it may name a user of etcd, and the ledger is part of bug reports
	}
	b.ledger.Add(bootstrap.Ledger{Orders: []bootstrap.LongOrder{o}})
}

// All returns the entries of all boards. One that is over stays until its board begins another order.
func (b *Book) All() []bootstrap.LongOrder { return b.ledger.Read().Orders }

const idLetters = 6

// Begin enters a new order. A disk that takes no writes does not stop it, because a deletion may be what makes room; the
// other boards then still hold the entry.
func (b *Book) Begin(command, subject string) *Run { return b.BeginAs("", command, subject, "") }

// BeginAs is Begin with the ID that the caller has chosen, if that is well formed and not in use. The order changes only
// keys that begin with prefix.
func (b *Book) BeginAs(id, command, subject, prefix string) *Run {
	b.mu.Lock()
	defer b.mu.Unlock()
	verb, _, _ := strings.Cut(command, " ")
	if drawn, ok := strings.CutPrefix(id, verb+"-"); !ok || len(drawn) != idLetters ||
		strings.Trim(drawn, "abcdefghijklmnopqrstuvwxyz234567") != "" ||
		slices.ContainsFunc(b.All(), func(o bootstrap.LongOrder) bool { return o.ID == id }) {
		id = verb + "-" + strings.ToLower(rand.Text()[:idLetters])
	}
	o := b.self
	o.ID, o.Command, o.Subject = id, command, subject
	o.PrefixLength, o.PrefixDigest = len(prefix), Subject(id, prefix)
	_ = durable.MkdirAll(b.dir, 0o700) // without it the order cannot be resumed, and its warning says so
	return b.start(o)
}

func (b *Book) start(o bootstrap.LongOrder) *Run {
	o = b.ledger.Read().Begun(o)
	b.running[o.ID] = true
	b.advance(o, bootstrap.OrderRuns)
	return &Run{book: b, order: o}
}

// Resume takes up an order that has stopped on this board. With check it leaves the entry as it is, and the caller only
// reads the order's files.
func (b *Book) Resume(command, id string, check bool) (*Run, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	open := b.ledger.Read().OpenOrders()
	i := slices.IndexFunc(open, func(o bootstrap.LongOrder) bool { return o.ID == id && o.Command == command })
	var why string
	switch {
	case i < 0:
		why = fmt.Sprintf("there is no unfinished %s operation with the ID %q", command, id)
	case open[i].Board != b.self.Board:
		why = "operation " + id + " was started on " + open[i].Name + ", and only that board can resume it"
	case b.running[id]:
		return nil, problem.ResumeRefused.Found("operation " + id + " is still running. Wait for it to finish").Err()
	case open[i].Stage != bootstrap.OrderResumable && !b.lasts(open[i]):
		why = "operation " + id + " cannot be resumed. Either its progress was not saved, it was for another " +
			"cluster, or some of its keys have been restored or deleted since"
	case check:
		return &Run{book: b, order: open[i]}, nil
	default:
		if open[i].Stage != bootstrap.OrderRuns {
			_ = durable.Remove(b.lastingFile(id)) // an earlier attempt's; the caller decides anew
		}
		return b.start(open[i]), nil
	}
	return nil, problem.ResumeRefused.Found(why).Because(problem.NothingToResume.Remedy()).Err()
}

// Fulfilled ends the stopped orders of all boards that have this subject, or that an order with it undoes.
func (b *Book) Fulfilled(subject string) {
	b.settle(func(o bootstrap.LongOrder) bool { return o.Subject == subject || o.Undo == subject })
}

// EndVoid ends the orders that the present plan makes void, so that they stay over under later plans.
func (b *Book) EndVoid(s bootstrap.State) {
	b.settle(func(o bootstrap.LongOrder) bool { return o.Void(s.Plan) })
}

// Dismiss ends the report of an order of any board.
func (b *Book) Dismiss(id string) error {
	if b.settle(func(o bootstrap.LongOrder) bool { return o.ID == id }) {
		return nil
	}
	return problem.ResumeRefused.Found(fmt.Sprintf("there is no interrupted operation with the ID %q", id)).
		Because(problem.NothingToResume.Remedy()).Err()
}

func (b *Book) settle(is func(bootstrap.LongOrder) bool) (found bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, o := range b.ledger.Read().OpenOrders() {
		if is(o) && !b.running[o.ID] {
			b.advance(o, bootstrap.OrderOver)
			found = true
		}
	}
	return found
}

// Run is one attempt at an order.
type Run struct {
	book    *Book
	order   bootstrap.LongOrder
	stopped func() bool    // see Last
	earlier []earlierOrder // see WatchEarlier
}

// ID returns the name by which the owner knows the order.
func (r *Run) ID() string { return r.order.ID }

// Note returns the path of the file whose presence makes the order resumable.
func (r *Run) Note() string { return r.book.note(r.order.ID) }

// Plan returns the path of a further file of the order.
func (r *Run) Plan() string { return filepath.Join(r.book.dir, r.order.ID+".plan") }

// UndoneBy records the subject of the order that undoes this one.
func (r *Run) UndoneBy(subject string) {
	r.order.Undo = subject
	r.book.advance(r.order, bootstrap.OrderRuns)
}

// Finish says that the order has run to its end.
func (r *Run) Finish() {
	r.order.Done = true
	r.Drop()
	r.book.Fulfilled(r.order.Subject)
}

// Drop ends an order of which nothing is left to report.
func (r *Run) Drop() { r.end(func() bootstrap.OrderStage { return bootstrap.OrderOver }) }

// Stop says that the order has stopped before its end, and reports whether it can be resumed.
func (r *Run) Stop() (resumable bool) {
	return r.end(r.stopStage) != bootstrap.OrderStopped
}

func (r *Run) end(stage func() bootstrap.OrderStage) bootstrap.OrderStage {
	r.book.mu.Lock()
	defer r.book.mu.Unlock()
	delete(r.book.running, r.order.ID)
	to := stage()
	r.book.advance(r.order, to)
	return to
}
