package backup

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

// fakeImport reads a snapshot file to its end.
type fakeImport struct {
	fakeRestore
	begun chan struct{} // closed when the first byte has arrived
	got   []byte
}

func (f *fakeImport) ImportSnapshot(_ context.Context, file io.Reader) (s control.Snapshot, err error) {
	r := bufio.NewReader(file)
	if _, err := r.Peek(1); err != nil {
		return s, err
	}
	close(f.begun)
	f.got, err = io.ReadAll(r)
	return control.Snapshot{Name: "0001-7"}, err
}

func (f *fakeImport) RemoveSnapshot(context.Context, string) error { return nil }

func TestRestore_ReadsAShellsPipe(t *testing.T) {
	for _, how := range []string{"-", "/dev/fd/"} {
		for _, interrupted := range []bool{false, true} {
			a, f := newTestApp(t), &fakeImport{begun: make(chan struct{})}
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Keeper: f})
			r, w := clitest.NewPipe(t)
			a.Stdin = r
			arg := how
			if how != "-" {
				arg += control.Known(new(r.Fd()))
			}
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			wait, sent := a.Start(ctx, t, "restore", "--check", arg), bytes.Repeat([]byte("data"), 4096)
			if _, err := w.Write(sent); err != nil {
				t.Fatal(err)
			}
			if interrupted { // while the writer stalls
				<-f.begun
				interrupt()
				if code := wait(); code != exit.Failed {
					t.Errorf("%s, interrupted: exit %d", arg, code)
				}
			} else if w.Close(); wait() != exit.Done || !bytes.Equal(f.got, sent) {
				t.Fatalf("%s: %d of %d bytes arrived: %s", arg, len(f.got), len(sent), a.Err)
			}
		}
	}
}

func TestSnapshotSave_RefusesATerminal(t *testing.T) {
	a := newTestApp(t)
	_, a.Stdout = clitest.OpenTerminal(t)
	if code, _, errs := a.Do(t, "snapshot", "save", "-"); code != exit.BadUsage || !strings.Contains(errs, "terminal") {
		t.Errorf("exit %d: %s", code, errs)
	}
}
