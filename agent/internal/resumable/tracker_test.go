package resumable

import (
	"errors"
	"os"
	"testing"

	"github.com/rs/zerolog"

	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// board holds what outlasts its agent.
type board struct {
	dir    string
	stored bootstrap.Ledger
}

func (b *board) start(cluster string) *Tracker {
	ledger := new(peer.Replica[bootstrap.Ledger])
	ledger.Open(&peer.Router{Log: zerolog.Nop()}, "ledger", func() (bootstrap.Ledger, error) { return b.stored, nil },
		func(l bootstrap.Ledger) error { b.stored = l; return nil })
	tracker := New(ledger, b.dir)
	tracker.Check("a", "pi", cluster)
	return tracker
}

func TestBook(t *testing.T) {
	const subject, undo = "subject", "undo"
	for name, c := range map[string]struct {
		then func(*board, *Tracker, *Run)
		want bootstrap.OperationStage
	}{
		"it runs":             {func(*board, *Tracker, *Run) {}, bootstrap.OperationRuns},
		"it ends":             {func(_ *board, _ *Tracker, r *Run) { r.Finish() }, bootstrap.OperationOver},
		"its caller is lost":  {func(_ *board, _ *Tracker, r *Run) { r.Stop() }, bootstrap.OperationResumable},
		"the agent is killed": {func(b *board, _ *Tracker, _ *Run) { b.start("") }, bootstrap.OperationResumable},
		"before it has a note": {func(b *board, _ *Tracker, r *Run) { os.Remove(r.Note()); b.start("c") },
			bootstrap.OperationStopped},
		"the cluster is made anew": {func(b *board, _ *Tracker, r *Run) { r.Stop(); b.start("next") },
			bootstrap.OperationStopped},
		"the cluster is replaced": {func(_ *board, k *Tracker, r *Run) {
			r.Stop()
			var s bootstrap.State
			s.Plan = &founding.Plan{Former: []string{"c"}, Displaces: true}
			k.EndVoid(s)
		}, bootstrap.OperationOver},
		"it is repeated": {func(_ *board, k *Tracker, r *Run) { r.Stop(); k.Begin("restore", subject).Finish() },
			bootstrap.OperationOver},
		"it is undone": {func(_ *board, k *Tracker, r *Run) { r.Stop(); k.Begin("restore", undo).Finish() },
			bootstrap.OperationOver},
		"another one ends": {func(_ *board, k *Tracker, r *Run) { r.Stop(); k.Begin("restore", "else").Finish() },
			bootstrap.OperationResumable},
		"a repetition is refused": {func(_ *board, k *Tracker, r *Run) { r.Stop(); k.Begin("restore", subject).Drop() },
			bootstrap.OperationResumable},
		"it is dismissed": {func(_ *board, k *Tracker, r *Run) { r.Stop(); _ = k.Dismiss(r.ID()) },
			bootstrap.OperationOver},
		"not while it runs": {func(_ *board, k *Tracker, r *Run) { _ = k.Dismiss(r.ID()) }, bootstrap.OperationRuns},
	} {
		b := &board{dir: t.TempDir()}
		tracker := b.start("c")
		run := tracker.Begin(bootstrap.CommandRestore, subject)
		run.UndoneBy(undo)
		if err := os.WriteFile(run.Note(), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		c.then(b, tracker, run)
		if got := b.stored.Operations[0]; got.Stage != c.want || !bootstrap.IsOperationID(got.ID) {
			t.Errorf("%s: %+v, want stage %d", name, got, c.want)
		}
		if got := b.stored.Operations[0].Command; (got == "") != (c.want == bootstrap.OperationOver) {
			t.Errorf("%s: the ledger has the command %q", name, got)
		}
		if c.want != bootstrap.OperationRuns {
			tracker = b.start("")
		}
		if _, err := tracker.Resume(bootstrap.CommandRestore, run.ID(), false); errors.Is(err, problem.ErrRefused) ==
			(c.want == bootstrap.OperationResumable) {
			t.Errorf("%s: resumed: %v", name, err)
		}
		if c.want == bootstrap.OperationOver && wholefile.Exists(run.Note()) {
			t.Errorf("%s: its note stays", name)
		}
	}
}
