package resumable

import (
	"os"
	"testing"

	"muster/bootstrap"
)

func TestLastingOperation(t *testing.T) {
	var hungUp bool
	restartAndResume := func(b *board, r *Run) {
		k := b.start("c")
		k.ResumeInterrupted(r.ID(), func() {
			if _, err := k.Resume("restore", r.ID(), false); err != nil {
				t.Error(err)
			}
		})
	}
	restarts := func(n int) func(*board, *Tracker, *Run) {
		return func(b *board, _ *Tracker, r *Run) {
			for range n {
				restartAndResume(b, r)
			}
		}
	}
	for name, c := range map[string]struct {
		then func(*board, *Tracker, *Run)
		left bool // for the next agent
	}{
		"the agent is killed":      {func(*board, *Tracker, *Run) {}, true},
		"the agent shuts down":     {func(_ *board, k *Tracker, r *Run) { k.Close(); r.Stop() }, true},
		"it fails":                 {func(_ *board, _ *Tracker, r *Run) { r.Stop() }, false},
		"Ctrl-C during a shutdown": {func(_ *board, k *Tracker, r *Run) { k.Close(); hungUp = true; r.Stop() }, false},
		"it has no note":           {func(_ *board, _ *Tracker, r *Run) { os.Remove(r.Note()) }, false},
		"the cluster is made anew": {func(b *board, _ *Tracker, _ *Run) { b.start("next") }, false},
		"it is dismissed":          {func(b *board, _ *Tracker, r *Run) { _ = b.start("c").Dismiss(r.ID()) }, false},
		"a later operation may undo it": {func(b *board, _ *Tracker, r *Run) {
			b.stored.Operations = append(b.stored.Operations, bootstrap.Operation{Board: "b", Seq: r.operation.Seq + 1,
				Stage: bootstrap.OperationOver})
		}, false},
		"another board had an earlier one": {func(b *board, _ *Tracker, r *Run) {
			b.stored.Operations = append(b.stored.Operations, bootstrap.Operation{Board: "b", Seq: r.operation.Seq - 1,
				Stage: bootstrap.OperationOver})
		}, true},
		"its resumption fails": {func(b *board, _ *Tracker, r *Run) { b.start("c").ResumeInterrupted(r.ID(), func() {}) },
			false},
		"the agent is killed again": {restarts(mostRestarts), true},
		"and once too often":        {restarts(mostRestarts + 1), false},
		"it is resumed on the board": {func(_ *board, k *Tracker, r *Run) {
			r.Stop()
			_, _ = k.Resume("restore", r.ID(), false)
		}, false},
	} {
		b := &board{dir: t.TempDir()}
		k := b.start("c")
		r := k.Begin("restore", "subject")
		hungUp = false
		r.EnableAutoResume(func() bool { return hungUp })
		if err := os.WriteFile(r.Note(), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		c.then(b, k, r)
		k = b.start("c")
		if left := len(k.Interrupted()) == 1; left != c.left || left != (k.All()[0].Stage == bootstrap.OperationRuns) {
			t.Errorf("%s: left %t, %+v", name, left, k.All())
		}
	}
}

func TestCallerChoosesTheID(t *testing.T) {
	k := (&board{dir: t.TempDir()}).start("c")
	for _, c := range []struct {
		id    string
		taken bool
	}{{"delete-abc234", true}, {"delete-abc234", false}, {"delete-a/../b", false}, {"restore-abc234", false}, {"", false}} {
		if id := k.BeginAs(c.id, "delete", "", "").ID(); (id == c.id) != c.taken || !bootstrap.IsOperationID(id) {
			t.Errorf("%q has become %q", c.id, id)
		}
	}
}
