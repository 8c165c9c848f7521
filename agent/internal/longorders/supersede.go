package longorders

import (
	"slices"

	"muster/bootstrap"
)

// An operator who interrupts a mistaken order repairs its first half with a restore, from any source and on any board.
// Resuming the order after that would carry out the second half of the mistake.

// earlierOrder is an unfinished order that a restore may supersede.
type earlierOrder struct {
	bootstrap.LongOrder
	becomes bootstrap.OrderStage // if it is touched
	touched bool                 // the restore changes one of its keys
}

// WatchEarlier finds the unfinished orders that this restore may supersede. If it reports any, the caller passes each
// differing key to [Run.Changes]. overwrites says that the restore sets every key below its prefix.
func (r *Run) WatchEarlier(overwrites bool) bool {
	for _, o := range r.book.ledger.Read().OpenOrders() {
		// If two prefixes have a key in common, the shorter one includes the other.
		covers := r.order.PrefixLength <= o.PrefixLength
		switch deletion := o.Command == bootstrap.CommandDelete; {
		case o.ID == r.order.ID:
		case covers && o.PrefixDigest != "" && (deletion || overwrites && o.Command == bootstrap.CommandRestore):
			r.earlier = append(r.earlier, earlierOrder{LongOrder: o, becomes: bootstrap.OrderOver})
		case deletion: // other keys may still be missing, so the warning stays
			r.earlier = append(r.earlier, earlierOrder{LongOrder: o, becomes: bootstrap.OrderStopped})
		}
	}
	return len(r.earlier) > 0
}

// Changes notes a key that the restore is going to change. missing says that the cluster does not have the key.
func (r *Run) Changes(key []byte, missing bool) {
	for i := range r.earlier {
		if o := &r.earlier[i]; !o.touched && (missing || o.Command != bootstrap.CommandDelete) {
			o.touched = o.mayConcern(key)
		}
	}
}

func (o *earlierOrder) mayConcern(key []byte) bool {
	n := o.PrefixLength
	return o.PrefixDigest == "" || 0 <= n && n <= len(key) && Subject(o.ID, string(key[:n])) == o.PrefixDigest
}

// Supersede keeps the orders whose keys the restore changes from being resumed. It is called before the first write: if
// the restore stops halfway, its own warning takes the place of theirs.
func (r *Run) Supersede() {
	b := r.book
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, o := range b.ledger.Read().OpenOrders() {
		i := slices.IndexFunc(r.earlier, func(e earlierOrder) bool { return e.touched && e.ID == o.ID })
		if i >= 0 && !b.running[o.ID] {
			b.advance(o, r.earlier[i].becomes)
		}
	}
}
