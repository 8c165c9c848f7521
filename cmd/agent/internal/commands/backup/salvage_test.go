package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
)

// fakeArchive has one entry, and tells the same of all data that it is asked about.
type fakeArchive struct {
	asked []string
	after int64 // of the last request
	fails error // of data from outside, before it is read
}

func (f *fakeArchive) Register(s *control.Server) {
	s.Answer(control.GetArchive, f.Archive)
	s.HandleRestore(f.Restore)
	s.HandleSalvage(f.Salvage)
}

func (f *fakeArchive) Archive(context.Context) ([]control.ArchiveEntry, error) {
	return []control.ArchiveEntry{{Name: "0001-removed"}}, nil
}

func (f *fakeArchive) tell(what string, tell func(control.Difference) error) (control.Restored, error) {
	f.asked = append(f.asked, what)
	return control.Restored{}, errors.Join(
		tell(control.Difference{Key: []byte("lost"), Old: []byte("1"), OldRevision: 7}),
		tell(control.Difference{Key: []byte("newer"), Now: []byte("2")}))
}

func (f *fakeArchive) Restore(_ context.Context, how control.Restoring, tell func(control.Difference) error) (
	control.Restored, error) {
	f.after = how.After
	return f.tell("entry "+how.From, tell)
}

func (f *fakeArchive) Salvage(_ context.Context, what control.Outside, packed io.Reader,
	tell func(control.Difference) error) (control.Restored, error) {
	if f.fails != nil {
		return control.Restored{}, f.fails
	}
	if _, err := io.Copy(io.Discard, packed); err != nil {
		return control.Restored{}, err
	}
	f.after = what.After
	return f.tell("directory "+what.Path, tell)
}

// TestSalvage_FromADirectoryOrTheArchive: a path is a directory, and so is a name, unless the archive has it.
func TestSalvage_FromADirectoryOrTheArchive(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	for _, name := range []string{"card", "0001-removed"} {
		member := filepath.Join(dir, name, "member")
		if err := errors.Join(os.MkdirAll(member+"/snap", 0o700), os.Mkdir(member+"/wal", 0o700),
			os.WriteFile(member+"/snap/db", []byte("data"), 0o600),
			os.WriteFile(member+"/wal/0.wal", []byte("log"), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	f := &fakeArchive{}
	salvage := func(args ...string) (code int, out, errs string) {
		t.Helper()
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: f})
		return a.Do(t, append([]string{"salvage"}, args...)...)
	}
	for arg, want := range map[string]string{
		"card":                   "directory " + dir + "/card",
		"./card/member":          "directory " + dir + "/card/member",
		"./0001-removed":         "directory " + dir + "/0001-removed",
		"0001-removed":           "entry 0001-removed",
		"0002-no-such-directory": "entry 0002-no-such-directory",
	} {
		f.asked = nil
		code, out, errs := salvage(arg)
		if code != exit.Done || out != "\"lost\"  revision 7, only in the old data\n" ||
			!slices.Equal(f.asked, []string{want}) {
			t.Errorf("%s: exit %d, %q, %s; asked for %q, want %q", arg, code, out, errs, f.asked, want)
		}
	}
	// Only the agent knows whether the data ends before that revision, and so has deleted nothing after it.
	for _, arg := range []string{"card", "0001-removed"} {
		f.after = 0
		if code, _, errs := salvage(arg, "--after", "5"); code != exit.Done || f.after != 5 {
			t.Errorf("%s: exit %d, %s; the agent was asked for the changes after %d", arg, code, errs, f.after)
		}
	}
	f.fails = errors.New("there is no room")
	if code, _, errs := salvage("card"); code != exit.Failed || !strings.Contains(errs, "there is no room") {
		t.Errorf("exit %d: %s", code, errs)
	}
	missing := filepath.Join(dir, "missing")
	if code, _, errs := salvage(missing); code != exit.Failed || !strings.Contains(errs, missing) ||
		!strings.Contains(errs, "specify an etcd data directory (one that contains member/snap/db") {
		t.Errorf("exit %d: %s", code, errs)
	}
}
