package longorders

import (
	"path/filepath"
	"slices"

	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/internal/durable"
)

// mostRestarts ends an order that may be the cause of the restarts.
const mostRestarts = 5

// lasting is the file whose presence lets the next agent resume an order without being asked.
type lasting struct {
	Restarts int `json:"restarts"`
}

func (b *Book) lastingFile(id string) string { return filepath.Join(b.dir, id+".lasting.json") }

// lasts reports whether an order goes on after a restart. It does not after any later order: that may have undone the
// first half, and the ledger does not tell its keys. The caller holds b.mu.
func (b *Book) lasts(o bootstrap.LongOrder) bool {
	return o.Board == b.self.Board && o.Stage == bootstrap.OrderRuns &&
		b.stoppedStage(o) == bootstrap.OrderResumable && wholefile.Exists(b.lastingFile(o.ID)) &&
		!slices.ContainsFunc(b.All(), func(x bootstrap.LongOrder) bool { return x.ID != o.ID && x.Seq >= o.Seq })
}

// Left returns the lasting orders that an earlier run of the agent has left.
func (b *Book) Left() []bootstrap.LongOrder {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(b.ledger.Read().OpenOrders(), func(o bootstrap.LongOrder) bool {
		return b.running[o.ID] || !b.lasts(o)
	})
}

// TakeUp calls resume for an order of Left, once. If that fails, the order is reported like any that has stopped.
func (b *Book) TakeUp(id string, resume func()) {
	var l lasting
	err := wholefile.ReadSealed(b.lastingFile(id), &l)
	if l.Restarts++; err == nil && l.Restarts <= mostRestarts &&
		wholefile.WriteSealed(wholefile.Private(), b.lastingFile(id), l) == nil {
		resume()
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.closed && !b.running[id] {
		_ = durable.Remove(b.lastingFile(id)) // if the file stays, the caller tries again
	}
}

// Close says that the agent ends. A lasting order that stops from now on is left to the next agent.
func (b *Book) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
}

// Last makes the order outlive this agent, unless stopped reports by then that its owner has stopped it.
func (r *Run) Last(stopped func() bool) {
	r.stopped = stopped
	// Without the file, a restart stops the order and the boards warn of it.
	_ = wholefile.WriteSealed(wholefile.Private(), r.book.lastingFile(r.order.ID), lasting{})
}

// Outlives reports whether the next agent would resume the order if it stopped now.
func (r *Run) Outlives() bool {
	r.book.mu.Lock()
	defer r.book.mu.Unlock()
	return r.stopStage() == bootstrap.OrderRuns
}

// stopStage is the stage of an order that stops now. The caller holds the book's lock.
func (r *Run) stopStage() bootstrap.OrderStage {
	b := r.book
	if b.closed && b.lasts(r.order) && (r.stopped == nil || !r.stopped()) {
		return bootstrap.OrderRuns
	}
	return b.stoppedStage(r.order)
}
