package backup

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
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

func (f *fakeImport) Register(s *control.Server) {
	f.fakeRestore.Register(s)
	s.HandleImports(f.ImportSnapshot, f.ImportSnapshot, f.ImportSnapshot)
	s.Accept(control.DiscardUpload, f.RemoveSnapshot)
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
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: f})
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

// No agent answers here, so a save that gets as far as asking for etcd ends with NoAgent.
func TestSnapshotSave_ReplacesALeftover(t *testing.T) {
	for name, leave := range map[string]func(part, other string) error{
		"a file":          func(part, _ string) error { return os.WriteFile(part, []byte("half"), 0o600) },
		"a symbolic link": func(part, other string) error { return os.Symlink(other, part) },
		"a hard link":     func(part, other string) error { return os.Link(other, part) },
	} {
		t.Run(name, func(t *testing.T) {
			file, other := filepath.Join(t.TempDir(), "lab.db"), filepath.Join(t.TempDir(), "other")
			if err := errors.Join(os.WriteFile(other, []byte("other"), 0o600), leave(file+".part", other),
				os.WriteFile(file+".part.lock", nil, 0o600)); err != nil {
				t.Fatal(err)
			}
			code, _, errs := newTestApp(t).Do(t, "snapshot", "save", file)
			if left, _ := os.ReadDir(filepath.Dir(file)); code != exit.NoAgent || len(left) > 0 {
				t.Errorf("exit %d, and %v is left: %s", code, left, errs)
			}
			if text, _ := os.ReadFile(other); string(text) != "other" {
				t.Errorf("the other file now contains %q", text)
			}
		})
	}
}

func TestSnapshotSave_LeavesARunningSaveAlone(t *testing.T) {
	file := filepath.Join(t.TempDir(), "lab.db")
	release, err := claimPart(file + ".part")
	if err == nil {
		err = os.WriteFile(file+".part", []byte("half"), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	for range 2 { // the first must not take the lock file away
		code, _, errs := newTestApp(t).Do(t, "snapshot", "save", file)
		if text, _ := os.ReadFile(file + ".part"); code != exit.Failed || string(text) != "half" ||
			!strings.Contains(errs, "is already writing") {
			t.Errorf("exit %d, and the first save's file contains %q: %s", code, text, errs)
		}
	}
}

// A link stands for any lock that cannot be had, as on a share without locks.
func TestSnapshotSave_WithoutItsLock(t *testing.T) {
	file, target := filepath.Join(t.TempDir(), "lab.db"), filepath.Join(t.TempDir(), "target")
	if err := errors.Join(os.Symlink(target, file+".part.lock"), os.WriteFile(file+".part", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	code, _, errs := newTestApp(t).Do(t, "snapshot", "save", file)
	if code != exit.Failed || !strings.Contains(errs, "hint: if no other") {
		t.Errorf("exit %d: %s", code, errs)
	}
	if err := os.Remove(file + ".part"); err != nil { // as the hint says
		t.Fatal(err)
	}
	if code, _, errs := newTestApp(t).Do(t, "snapshot", "save", file); code != exit.NoAgent {
		t.Errorf("after following the hint: exit %d: %s", code, errs)
	}
	if _, err := os.Lstat(target); err == nil {
		t.Error("the link was followed")
	}
}

// A name that cannot be looked up, as in a directory that the user may not enter, is not a file that exists.
func TestSnapshotSave_SaysWhyANameCannotBeChecked(t *testing.T) {
	loop := filepath.Join(t.TempDir(), "loop")
	if err := os.Symlink(loop, loop); err != nil {
		t.Fatal(err)
	}
	if err := checkUnused(filepath.Join(loop, "lab.db")); !errors.Is(err, syscall.ELOOP) {
		t.Errorf("got %v", err)
	}
}
