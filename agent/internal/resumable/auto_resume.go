package resumable

import (
	"path/filepath"
	"slices"

	"muster/bootstrap"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// mostRestarts ends an operation that may be the cause of the restarts.
const mostRestarts = 5

// autoResume is the file that lets the next agent process resume an operation automatically.
type autoResume struct {
	Restarts int `json:"restarts"`
}

func (t *Tracker) autoResumeFile(id string) string { return filepath.Join(t.dir, id+".lasting.json") }

// resumesAfterRestart reports whether an operation continues automatically after a restart. The caller holds t.mu.
func (t *Tracker) resumesAfterRestart(o bootstrap.Operation) bool {
	if o.Board != t.self.Board {
		// Only the board that ran the operation has its plan.
		return false
	}
	if o.Stage != bootstrap.OperationRuns {
		// The operation has ended, or has already been reported as interrupted.
		return false
	}
	if t.stoppedStage(o) != bootstrap.OperationResumable {
		// This board has not kept what it needs to continue.
		return false
	}
	if !wholefile.Exists(t.autoResumeFile(o.ID)) {
		// The operation was not marked to continue by itself.
		return false
	}
	// A later operation may have undone the first half, and the ledger does not record which keys it touched.
	return !slices.ContainsFunc(t.All(), func(x bootstrap.Operation) bool { return x.ID != o.ID && x.Seq >= o.Seq })
}

// Interrupted returns the operations that an earlier agent process left unfinished and that resume automatically.
func (t *Tracker) Interrupted() []bootstrap.Operation {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.DeleteFunc(t.ledger.Read().OpenOperations(), func(o bootstrap.Operation) bool {
		return t.running[o.ID] || !t.resumesAfterRestart(o)
	})
}

// ResumeInterrupted calls resume once for an operation from [Tracker.Interrupted]. If that fails, the operation is
// reported like any other that has stopped.
func (t *Tracker) ResumeInterrupted(id string, resume func()) {
	var l autoResume
	err := wholefile.ReadSealed(t.autoResumeFile(id), &l)
	if l.Restarts++; err == nil && l.Restarts <= mostRestarts &&
		wholefile.WriteSealed(wholefile.Private(), t.autoResumeFile(id), l) == nil {
		resume()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.closed && !t.running[id] {
		_ = durable.Remove(t.autoResumeFile(id)) // if the file stays, the caller tries again
	}
}

// Close says that the agent ends. An auto-resuming operation that stops from now on is left to the next agent.
func (t *Tracker) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
}

// EnableAutoResume lets the next agent process resume the operation, unless stopped reports by then that the operator
// has cancelled it.
func (r *Run) EnableAutoResume(stopped func() bool) {
	r.stopped = stopped
	// Without the file, a restart stops the operation and the boards warn of it.
	_ = wholefile.WriteSealed(wholefile.Private(), r.tracker.autoResumeFile(r.operation.ID), autoResume{})
}

// Outlives reports whether the next agent would resume the operation if it stopped now.
func (r *Run) Outlives() bool {
	r.tracker.mu.Lock()
	defer r.tracker.mu.Unlock()
	return r.stopStage() == bootstrap.OperationRuns
}

// stopStage is the stage of an operation that stops now. The caller holds the tracker's lock.
func (r *Run) stopStage() bootstrap.OperationStage {
	t := r.tracker
	if t.closed && t.resumesAfterRestart(r.operation) && (r.stopped == nil || !r.stopped()) {
		return bootstrap.OperationRuns
	}
	return t.stoppedStage(r.operation)
}
