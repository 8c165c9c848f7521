package resumable

import (
	"slices"

	"muster/bootstrap"
)

// An operator who interrupts a mistaken operation repairs its first half with a restore or a deletion, on any board.
// Resuming the operation after that would carry out the second half of the mistake.

// earlierOperation is an unfinished operation that a later one may supersede.
type earlierOperation struct {
	bootstrap.Operation
	becomes bootstrap.OperationStage // if it is touched
	touched bool                     // the later operation changes one of its keys
}

// WatchEarlier finds the unfinished operations that this restore may supersede. If it reports any, the caller passes
// each differing key to [Run.Changes]. overwrites says that the restore sets every key below its prefix.
func (r *Run) WatchEarlier(overwrites bool) bool {
	for _, o := range r.tracker.ledger.Read().OpenOperations() {
		// If two prefixes have a key in common, the shorter one includes the other.
		covers := r.operation.PrefixLength <= o.PrefixLength
		switch deletion := o.Command == bootstrap.CommandDelete; {
		case o.ID == r.operation.ID:
		case covers && o.PrefixDigest != "" && (deletion || overwrites && o.Command == bootstrap.CommandRestore):
			r.earlier = append(r.earlier, earlierOperation{Operation: o, becomes: bootstrap.OperationOver})
		case deletion: // other keys may still be missing, so the warning stays
			r.earlier = append(r.earlier, earlierOperation{Operation: o, becomes: bootstrap.OperationStopped})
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

func (o *earlierOperation) mayConcern(key []byte) bool {
	n := o.PrefixLength
	return o.PrefixDigest == "" || 0 <= n && n <= len(key) && Subject(o.ID, string(key[:n])) == o.PrefixDigest
}

// Supersede keeps the operations whose keys this one changes from being resumed. It is called before that change: if
// this operation stops halfway, its own warning takes the place of theirs.
func (r *Run) Supersede() {
	t := r.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, o := range t.ledger.Read().OpenOperations() {
		i := slices.IndexFunc(r.earlier, func(e earlierOperation) bool { return e.touched && e.ID == o.ID })
		if i >= 0 && !t.running[o.ID] {
			t.advance(o, r.earlier[i].becomes)
		}
	}
}

// Narrow says that all keys which the restore changes begin with prefix, so that operations for other keys leave it
// resumable. The ledger gets the prefix with the entry's next change.
func (r *Run) Narrow(prefix string) {
	r.operation.PrefixLength, r.operation.PrefixDigest = len(prefix), Subject(r.operation.ID, prefix)
}

// WatchRestores finds the unfinished restores that this deletion may supersede. The caller passes each key to
// [Run.Deletes]. whole says that the deletion spares no key below its prefix.
func (r *Run) WatchRestores(whole bool, peers []bootstrap.Peer) {
	for _, o := range r.tracker.ledger.Read().OpenOperations() {
		alive := slices.ContainsFunc(peers, func(p bootstrap.Peer) bool { return p.ID == o.Board && p.Alive })
		switch {
		case o.Command != bootstrap.CommandRestore:
		case o.Stage == bootstrap.OperationRuns && alive: // it may be waiting for the room that the deletion makes
		case whole && o.PrefixDigest != "" && r.operation.PrefixLength <= o.PrefixLength:
			r.earlier = append(r.earlier, earlierOperation{Operation: o, becomes: bootstrap.OperationOver})
		default: // other keys may be half restored, so the warning stays
			r.earlier = append(r.earlier, earlierOperation{Operation: o, becomes: bootstrap.OperationStopped})
		}
	}
}

// Deletes supersedes the restores that concern a key which is about to be deleted.
func (r *Run) Deletes(key []byte) {
	for i := range r.earlier {
		if o := &r.earlier[i]; !o.touched && o.mayConcern(key) {
			o.touched = true
			r.Supersede()
		}
	}
}
