package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/dumps"
	"muster/agent/dumps/dumptest"
	"muster/agent/postgresql/decision"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/program"
	"muster/internal/problem"
	"muster/internal/wording"
)

var wholeDump = dumptest.Packed(dumptest.SQL("a row"))

// database stands for a board's PostgreSQL.
type database struct {
	transfers control.Transfers
	parts     [][]byte // of the dump; nil fails
	exports   []control.DumpExport

	states  []control.LoadState // the answers about a load; the last one stays
	refusal error
	loaded  []byte
}

type partFile struct{ *bytes.Reader }

func (partFile) Close() error { return nil }

func (d *database) Register(s *control.Server) {
	s.HandleTransfers(&d.transfers)
	for _, route := range []control.Route[string, control.None]{control.StartDump, control.EndDump, control.ForgetLoad} {
		s.Accept(route, func(context.Context, string) error { return nil })
	}
	s.Handle(control.GetDumpProgress, d.DumpProgress)
	s.Accept(control.NoteDumpExport, d.NoteDumpExport)
	s.Handle(control.GetLoadState, d.Load)
	s.Handle(control.StartLoad, d.Load)
}

func (d *database) DumpProgress(_ context.Context, p control.DumpPart) (control.DumpProgress, error) {
	part := p.Number
	if d.parts[part] == nil {
		return control.DumpProgress{}, errors.New("the primary has gone")
	}
	offer, err := d.transfers.Offer(partFile{bytes.NewReader(d.parts[part])})
	return control.DumpProgress{Part: &offer, Last: part == len(d.parts)-1, Size: int64(len(slices.Concat(d.parts...)))}, err
}

func (d *database) NoteDumpExport(_ context.Context, e control.DumpExport) error {
	d.exports = append(d.exports, e)
	return nil
}

func (d *database) Load(_ context.Context, l control.Loading) (control.LoadState, error) {
	if l.Upload != "" {
		file, err := d.transfers.Open(l.Upload)
		if err != nil {
			return control.LoadState{}, err
		}
		defer file.Close()
		d.loaded, err = io.ReadAll(file)
		return control.LoadState{Started: true}, err
	}
	state := d.states[0]
	if len(d.states) > 1 {
		d.states = d.states[1:]
	}
	return state, d.refusal
}

func withDatabase(t *testing.T, d *database) *clitest.Harness {
	a := newTestApp(t)
	t.Chdir(t.TempDir())
	a.Groups = func() []program.Group {
		return []program.Group{{ID: "test", Commands: func() []*cobra.Command {
			return []*cobra.Command{cli.ParentCommand(&cobra.Command{Use: "postgresql"}, groupOf(a).DumpCommands()...)}
		}}}
	}
	d.transfers.Stage = func(int64) (string, error) { return t.TempDir(), nil }
	status := agenttest.Healthy()
	status.BackupAge = &control.BackupAge{Dump: new(control.DumpAge)}
	status.PostgreSQL = &decision.Summary{Database: "1"}
	agenttest.ServeHandler(t, a.RunDir, agenttest.Handler(&agenttest.Agent{Statuses: []control.Status{status}}, d))
	return a
}

func TestDump(t *testing.T) {
	inParts, cutOff := [][]byte{wholeDump[:50], wholeDump[50:]}, [][]byte{wholeDump[:50], nil}
	for name, c := range map[string]struct {
		args    string
		parts   [][]byte
		code    int
		says    string
		files   string // beside old
		exports int
	}{
		"to a file":                  {"new", inParts, exit.Done, "new: dump of all databases", "new", 0},
		"over a file":                {"old", inParts, exit.BadUsage, "already exists", "", 0},
		"cut off":                    {"new", cutOff, exit.Failed, "the primary has gone", "", 0},
		"cut off unnoticed":          {"new", inParts[:1], exit.Failed, "failed its check", "", 0},
		"to standard output":         {"-", inParts, exit.Done, "a row", "", 0},
		"into a command":             {"-- dd of=new", inParts, exit.Done, "does not expect another", "new", 1},
		"with a deadline":            {"--warn-after 24h -- cp /dev/stdin new", inParts, exit.Done, "agent postgresql dump --stop", "new", 1},
		"cut off before the command": {"-- dd of=old", cutOff, exit.Failed, "the primary has gone", "", 0},
		"the command reads nothing":  {"-- true", inParts, exit.Failed, "no external copy was recorded", "", 0},
		"no such command":            {"-- ./none", nil, exit.BadUsage, "without a shell", "", 0},
		"a deadline for a file":      {"--warn-after 1h new", nil, exit.BadUsage, "needs a COMMAND", "", 0},
		"a command without --":       {"dd of=new", nil, exit.BadUsage, "either one FILE", "", 0},
	} {
		d := &database{parts: c.parts}
		a := withDatabase(t, d)
		if err := os.WriteFile("old", wholeDump, 0o600); err != nil {
			t.Fatal(err)
		}
		code, out, errs := a.Do(t, strings.Fields("postgresql dump "+c.args)...)
		if code != c.code || !strings.Contains(out+errs, c.says) || len(d.exports) != c.exports {
			t.Errorf("%s: exit %d, %d exports: %s%s", name, code, len(d.exports), out, errs)
		}
		files, _ := filepath.Glob("*")
		if strings.Join(files, " ") != strings.TrimSpace(c.files+" old") {
			t.Errorf("%s: the folder has %q", name, files)
		}
		for _, file := range files {
			info, _ := os.Stat(file)
			if data, _ := os.ReadFile(file); !bytes.Equal(data, wholeDump) || info.Mode() != 0o600 {
				t.Errorf("%s: %s has the mode %v, and %q", name, file, info.Mode(), data)
			}
		}
	}
}

func TestLoad(t *testing.T) {
	type states = []control.LoadState
	done, failed := control.LoadState{Started: true, Done: true}, control.LoadState{Started: true, Failure: "no such extension"}
	for name, c := range map[string]struct {
		args    string
		states  states
		refusal error
		code    int
		says    string
		uploads bool
	}{
		"into new boards":       {"whole --yes", states{{Waiting: "waiting"}, {Creates: true}, done}, nil, exit.Done, "new password", true},
		"after an interruption": {"whole --yes", states{{Unfinished: true}, done}, nil, exit.Done, "stopped halfway", true},
		"while it still runs":   {"whole --yes", states{{Started: true}, done}, nil, exit.Done, "earlier run", false},
		"it fails":              {"whole --yes", states{{}, failed}, nil, exit.Failed, "no such extension", true},
		"the agent restarts":    {"whole --yes", states{{}, {Unfinished: true}}, nil, exit.Failed, "agent postgresql load whole", true},
		"only checked":          {"whole --check", states{{Databases: []string{"shop"}}}, nil, exit.Done, "are replaced: shop", false},
		"not confirmed":         {"whole", nil, nil, exit.BadUsage, "--yes", false},
		"refused":               {"whole --yes", states{{}}, problem.DatabaseInUse.Refuses("it has tables").Err(), exit.Refused, "has tables", false},
		"never ready":           {"whole --yes --timeout 1ms", states{{Waiting: "waiting"}}, nil, exit.Timeout, "nothing was loaded", false},
		"no PostgreSQL":         {"whole --yes", states{{Absent: true}}, nil, exit.Failed, "has not set up PostgreSQL", false},
		"cut off":               {"cut --yes", nil, nil, exit.Failed, "damaged or incomplete", false},
		"a folder":              {". --yes", nil, nil, exit.Failed, "specify a dump file", false},
	} {
		d := &database{states: c.states, refusal: c.refusal}
		a := withDatabase(t, d)
		if err := errors.Join(os.WriteFile("whole", wholeDump, 0o600), os.WriteFile("cut", wholeDump[:len(wholeDump)-1], 0o600)); err != nil {
			t.Fatal(err)
		}
		code, out, errs := a.Do(t, strings.Fields("postgresql load "+c.args)...)
		if code != c.code || !strings.Contains(strings.Join(strings.Fields(out+errs), " "), c.says) || bytes.Equal(d.loaded, wholeDump) != c.uploads {
			t.Errorf("%s: exit %d, %d bytes loaded: %s%s", name, code, len(d.loaded), out, errs)
		}
	}
}

func TestALaptopNamesTheBoardThatLoads(t *testing.T) {
	laptop := wording.Reader{Profile: "lab.yaml", Speaker: "pi-1"}
	const waits, failed = "waiting for this board to finish its setup", "this board no longer has PostgreSQL"
	for _, c := range []struct {
		reader           wording.Reader
		state            control.LoadState
		waiting, failure string
	}{
		{laptop, control.LoadState{Waiting: waits}, "pi-1 reports: " + waits, ""},
		{laptop, control.LoadState{Failure: failed}, "", "pi-1 reports: " + failed},
		{wording.Reader{}, control.LoadState{Failure: failed}, "", failed},
	} {
		if got := shownLoad(c.state, c.reader); got.Waiting != c.waiting || got.Failure != c.failure {
			t.Errorf("%+v is shown as %+v", c.state, got)
		}
	}
}

func TestWhichDumpARecoveryLoads(t *testing.T) {
	ours := control.Origin{Fleet: "shop", Secrets: []string{"a"}}
	namesake := control.Origin{Fleet: "shop", Secrets: []string{"b"}}
	dump := func(origin *control.Origin, end uint64) []byte {
		h := dumps.Header{Database: "1", Origin: origin}
		h.Position.Timeline, h.Position.End = 1, end
		return dumptest.Packed(h.String() + dumptest.SQL("rows"))
	}
	newest, of060 := dump(&ours, 9), dumptest.Packed("-- Database system identifier: 1\n"+dumptest.SQL("rows"))
	for name, c := range map[string]struct {
		files    map[string][]byte
		snapshot control.Origin
		want     string
	}{
		"the newest":               {map[string][]byte{"a": newest, "b": dump(&ours, 5), "c": of060, "notes": []byte("x")}, ours, "a"},
		"the newest is cut off":    {map[string][]byte{"a": newest[:len(newest)-9], "b": dump(&ours, 5)}, ours, "b"},
		"another shop's":           {map[string][]byte{"a": dump(&namesake, 9), "b": dump(&ours, 5)}, ours, "b"},
		"with --other-fleet":       {map[string][]byte{"a": dump(&namesake, 5), "b": newest}, namesake, "a"},
		"of 0.6.0":                 {map[string][]byte{"a": of060}, ours, "a"},
		"nothing says whose it is": {map[string][]byte{"a": wholeDump}, ours, ""},
	} {
		t.Chdir(t.TempDir())
		for file, data := range c.files {
			if err := os.WriteFile(file, data, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		g := groupOf(newTestApp(t))
		candidates, err := g.findDumps(t.Context(), ".", ours, c.snapshot)
		if err != nil {
			t.Fatal(err)
		}
		got, err := g.firstSound(t.Context(), candidates)
		if got.file.Close(); err != nil || got.Path != c.want {
			t.Errorf("%s: %q, %v", name, got.Path, err)
		}
	}
}

func TestARecoveryComparesOldDumpsWithTheSnapshot(t *testing.T) {
	of := func(database string) []byte {
		return dumptest.Packed("-- Database system identifier: " + database + "\n" + dumptest.SQL("rows"))
	}
	for named, want := range map[string][]byte{"1": of("1"), "2": of("2"), "3": nil} {
		blank := control.LoadState{Creates: true, Database: named}
		d := &database{states: []control.LoadState{blank, blank, {Started: true, Done: true}}}
		a := withDatabase(t, d)
		a.Global.RunDir = a.RunDir
		g := groupOf(a)
		b := backups{folder: "."}
		err := errors.Join(os.WriteFile("1", of("1"), 0o600), os.WriteFile("2", of("2"), 0o600))
		if b.candidates, _ = g.findDumps(t.Context(), ".", control.Origin{}, control.Origin{}); err != nil {
			t.Fatal(err)
		}
		if b.dump, _ = g.firstSound(t.Context(), b.candidates); b.dump.Database == named {
			d.states = d.states[1:]
		}
		err = g.restoreRows(t.Context(), b, nil)
		if b.close(); !bytes.Equal(d.loaded, want) || (err == nil) != (want != nil) {
			t.Errorf("for database %s, it loads %q: %v", named, d.loaded, err)
		}
	}
}

func TestARecoveryThatLoadsNothing(t *testing.T) {
	hasTables := problem.DatabaseInUse.Refuses("it has tables").Err()
	for name, c := range map[string]struct {
		database    string
		refusal     error
		unconfirmed bool
		code        int
	}{
		"the database has survived":         {"1", hasTables, false, exit.Done},
		"a new one has a table":             {"2", hasTables, false, exit.Refused},
		"a repetition that is not answered": {"1", nil, true, exit.Failed},
	} {
		d := &database{states: []control.LoadState{{}}, refusal: c.refusal}
		a := withDatabase(t, d)
		a.Global.RunDir, a.Stdin = a.RunDir, strings.NewReader("n\n")
		b := backups{unconfirmed: c.unconfirmed, dump: soundDump{Database: c.database, Origin: new(control.Origin), file: os.Stdin, checksum: "a"}}
		code := exit.Done
		if err := groupOf(a).restoreRows(t.Context(), b, nil); err != nil {
			code = exit.Of(err).Code
		}
		if code != c.code || d.loaded != nil {
			t.Errorf("%s: exit %d, and it has loaded %q", name, code, d.loaded)
		}
	}
}
