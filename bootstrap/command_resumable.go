package bootstrap

import (
	"cmp"
	"slices"
	"strings"

	"muster/bootstrap/founding"
	"muster/internal/problem"
)

// Operation is the ledger's entry for a command of several steps that one board carries out for a caller. It is made
// before the first step. It names no keys, because every user of a board can read warnings.
type Operation struct {
	Board string `json:"board"` // ID
	// Slot distinguishes a board's entries. A new operation takes the slot of one that is over, so the ledger does not
	// grow.
	Slot int `json:"slot"`
	// Seq rises each time the board begins or resumes an operation.
	Seq     int64          `json:"seq"`
	Stage   OperationStage `json:"stage"`
	ID      string         `json:"id"`   // by which the owner resumes or dismisses the operation
	Name    string         `json:"name"` // of the board
	Cluster string         `json:"cluster"`
	Command string         `json:"command"` // CommandRestore, CommandDelete, or a whole command that is safe to repeat
	// Subject is a digest of what the operation changes, and Undo that of its undoing. An operation with either subject
	// that runs to its end replaces this one.
	Subject string `json:"subject"`
	Undo    string `json:"undo,omitempty"`
	// Done says that the operation is over because it ran to its end.
	Done bool `json:"done,omitempty"`
	// PrefixLength and PrefixDigest let any board test whether a restore or a deletion concerns a given key. An empty
	// digest means that the prefix is unknown, because the stored ledger lacks it.
	PrefixLength int    `json:"prefix_length,omitempty"`
	PrefixDigest string `json:"prefix_digest,omitempty"`
}

// The commands that can be resumed.
const (
	CommandRestore = "restore"
	CommandDelete  = "delete"
)

// IsOperationID reports whether a name has the form of Operation.ID: its command's verb, a dash and more. The name of
// an archive entry begins with a number.
func IsOperationID(name string) bool {
	verb, _, found := strings.Cut(name, "-")
	return found && slices.Contains([]string{CommandRestore, CommandDelete, "access", "cert"}, verb)
}

// OperationStage says how far an Operation is. It only rises while Seq stays the same.
type OperationStage int

// The stages.
const (
	OperationRuns      OperationStage = iota
	OperationResumable                // it has stopped, and its board has stored the rest
	OperationStopped                  // it has stopped, and cannot be resumed
	OperationOver                     // it was finished, replaced or dismissed
)

// mergeOperations keeps the latest entry of each slot.
func mergeOperations(a, b []Operation) []Operation {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(a, b Operation) int {
		return cmp.Or(cmp.Compare(a.Board, b.Board), cmp.Compare(a.Slot, b.Slot), cmp.Compare(b.Seq, a.Seq),
			cmp.Compare(b.Stage, a.Stage), cmp.Compare(a.ID, b.ID), cmp.Compare(b.Undo, a.Undo),
			cmp.Compare(b.doneRank(), a.doneRank()), cmp.Compare(b.PrefixDigest, a.PrefixDigest))
	})
	return slices.CompactFunc(all, func(a, b Operation) bool { return a.Board == b.Board && a.Slot == b.Slot })
}

// doneRank prefers the copy with Done, which a board's stored ledger may lack.
func (o Operation) doneRank() int {
	if o.Done {
		return 1
	}
	return 0
}

// OpenOperations lists the operations that run or have stopped halfway.
func (l Ledger) OpenOperations() []Operation {
	return slices.DeleteFunc(slices.Clone(l.Operations), func(o Operation) bool { return o.Stage >= OperationOver })
}

// Begun returns the entry that says that o runs from now on. A resumed operation keeps its slot.
func (l Ledger) Begun(o Operation) Operation {
	open := l.OpenOperations()
	o.Slot, o.Stage = 0, OperationRuns
	if i := slices.IndexFunc(open, func(x Operation) bool { return x.Board == o.Board && x.ID == o.ID }); i >= 0 {
		o.Slot = open[i].Slot
	} else {
		for slices.ContainsFunc(open, func(x Operation) bool { return x.Board == o.Board && x.Slot == o.Slot }) {
			o.Slot++
		}
	}
	for _, x := range l.Operations {
		o.Seq = max(o.Seq, x.Seq+1)
	}
	return o
}

// Void reports whether the owner has replaced the operation's cluster by a snapshot. Any other recovery may carry over
// what the operation has half done. A revocation concerns the fleet's certificates, which outlast the cluster.
func (o Operation) Void(plan *founding.Plan) bool {
	return plan != nil && plan.Displaces && slices.Contains(plan.Former, o.Cluster) && !strings.HasPrefix(o.Command, "cert ")
}

// unfinishedOperations warns on every board of the operations that have stopped, and of those whose board is gone.
func unfinishedOperations(s State) []problem.Problem {
	var all []problem.Problem
	for _, o := range s.Ledger.OpenOperations() {
		p := peerByID(s.Peers, o.Board)
		gone := o.Board != s.Self.ID && (p == nil && !StillLooks(s) || p != nil && !p.Alive)
		fault := "the operation " + o.ID + " stopped on " + o.Name + " before it finished, and may be only partly applied"
		resume, repeat := o.remedies()
		var remedy problem.Remedy
		switch {
		case o.Stage == OperationRuns && !gone, o.Void(s.Plan):
			continue
		case o.Stage == OperationStopped || resume == nil:
			remedy = repeat
		case gone:
			remedy = problem.OperationAwaitsBoard.Remedy(o.Name).Then(repeat)
		default:
			remedy = resume.Remedy(o.Name, o.ID).At(o.Board)
		}
		if o.Stage == OperationRuns {
			fault = o.Name + " went offline while running the operation " + o.ID + ", which may be only partly applied"
		}
		found := problem.OperationUnfinished.Found(fault, o.ID).On(o.Board)
		all = append(all, found.Because(remedy.Then(found.Remedy)))
	}
	return Warn(all...)
}

// remedies returns how the operation is resumed, or nil, and what helps without its board's notes.
func (o Operation) remedies() (resume *problem.Cause, repeat problem.Remedy) {
	switch o.Command {
	case CommandRestore:
		return problem.ResumeRestore, problem.CompareRestore.Remedy()
	case CommandDelete:
		return problem.ResumeDeletion, problem.CountDeletion.Remedy()
	}
	return nil, problem.RepeatOperation.Remedy(o.Command)
}
