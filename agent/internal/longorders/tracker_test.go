package longorders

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
		want bootstrap.OrderStage
	}{
		"it runs":             {func(*board, *Tracker, *Run) {}, bootstrap.OrderRuns},
		"it ends":             {func(_ *board, _ *Tracker, r *Run) { r.Finish() }, bootstrap.OrderOver},
		"its caller is lost":  {func(_ *board, _ *Tracker, r *Run) { r.Stop() }, bootstrap.OrderResumable},
		"the agent is killed": {func(b *board, _ *Tracker, _ *Run) { b.start("") }, bootstrap.OrderResumable},
		"before it has a note": {func(b *board, _ *Tracker, r *Run) { os.Remove(r.Note()); b.start("c") },
			bootstrap.OrderStopped},
		"the cluster is made anew": {func(b *board, _ *Tracker, r *Run) { r.Stop(); b.start("next") },
			bootstrap.OrderStopped},
		"the cluster is replaced": {func(_ *board, k *Tracker, r *Run) {
			r.Stop()
			var s bootstrap.State
			s.Plan = &founding.Plan{Former: []string{"c"}, Displaces: true}
			k.EndVoid(s)
		}, bootstrap.OrderOver},
		"it is repeated": {func(_ *board, k *Tracker, r *Run) { r.Stop(); k.Begin("restore", subject).Finish() },
			bootstrap.OrderOver},
		"it is undone": {func(_ *board, k *Tracker, r *Run) { r.Stop(); k.Begin("restore", undo).Finish() },
			bootstrap.OrderOver},
		"another one ends": {func(_ *board, k *Tracker, r *Run) { r.Stop(); k.Begin("restore", "else").Finish() },
			bootstrap.OrderResumable},
		"a repetition is refused": {func(_ *board, k *Tracker, r *Run) { r.Stop(); k.Begin("restore", subject).Drop() },
			bootstrap.OrderResumable},
		"it is dismissed": {func(_ *board, k *Tracker, r *Run) { r.Stop(); _ = k.Dismiss(r.ID()) },
			bootstrap.OrderOver},
		"not while it runs": {func(_ *board, k *Tracker, r *Run) { _ = k.Dismiss(r.ID()) }, bootstrap.OrderRuns},
	} {
		b := &board{dir: t.TempDir()}
		tracker := b.start("c")
		run := tracker.Begin(bootstrap.CommandRestore, subject)
		run.UndoneBy(undo)
		if err := os.WriteFile(run.Note(), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		c.then(b, tracker, run)
		if got := b.stored.Orders[0]; got.Stage != c.want || !bootstrap.IsOrderID(got.ID) {
			t.Errorf("%s: %+v, want stage %d", name, got, c.want)
		}
		if got := b.stored.Orders[0].Command; (got == "") != (c.want == bootstrap.OrderOver) {
			t.Errorf("%s: the ledger has the command %q", name, got)
		}
		if c.want != bootstrap.OrderRuns {
			tracker = b.start("")
		}
		if _, err := tracker.Resume(bootstrap.CommandRestore, run.ID(), false); errors.Is(err, problem.ErrRefused) ==
			(c.want == bootstrap.OrderResumable) {
			t.Errorf("%s: resumed: %v", name, err)
		}
		if c.want == bootstrap.OrderOver && wholefile.Exists(run.Note()) {
			t.Errorf("%s: its note stays", name)
		}
	}
}
