package postgresql

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestFilterDump(t *testing.T) {
	const roles = "CREATE ROLE postgres;\nALTER ROLE replicator WITH PASSWORD 'x';\n"
	long := strings.Repeat("x", 64<<10)
	for name, c := range map[string]struct {
		dump, dropped string
		hasRows       bool
	}{
		"no rows":                {roles + "CREATE ROLE postgres2;\n\\connect a\nCOPY t (a) FROM stdin;\n\\.\n", roles, false},
		"rows":                   {roles + "\\connect a\nCOPY t (a) FROM stdin;\n" + long + long + "\n\\.\n", roles, true},
		"rows that look like it": {"\\connect a\nCOPY t (a) FROM stdin;\n" + roles + "\\.\n", "", true},
		"roles that exist": {"CREATE ROLE app;\nCREATE ROLE \"App\";\nALTER ROLE app WITH LOGIN;\nCREATE ROLE apple;\n",
			"CREATE ROLE app;\nCREATE ROLE \"App\";\n", false},
		"the end of a long line": {long + roles[:22], "", false},
	} {
		var out strings.Builder
		hasRows := must(filterDump(&out, strings.NewReader(c.dump), []string{`"App"`, "app"}, ""))
		if hasRows != c.hasRows || out.String() != strings.Replace(c.dump, c.dropped, "", 1) {
			t.Errorf("%s: has rows: %t, and gives %.200q", name, hasRows, out.String())
		}
	}
}

func dumpOf(t *testing.T, f dumpFolder, database, script string, limit int64) error {
	d := dump{Database: database, command: func(ctx context.Context) *tool {
		return newTool(ctx, "sh", "-c", `printf -- '--\n-- PostgreSQL database cluster dump\nCOPY notes FROM stdin;\n'; `+script)
	}}
	_, err := d.save(t.Context(), f.path(unfinishedDump), limit)
	return err
}

func TestADumpThatIsCutShortFails(t *testing.T) {
	if err := dumpOf(t, dumpFolder(t.TempDir()), "1", "echo row; yes NOTICE: granted | head -n 99 >&2; echo ERROR: lost >&2; exit 1", 1<<20); err == nil ||
		!strings.Contains(err.Error(), "lost") {
		t.Errorf("a failure gives %v", err)
	}
	if err := dumpOf(t, dumpFolder(t.TempDir()), "1", "exec cat /dev/urandom", 1<<20); !errors.Is(err, errTooLarge) {
		t.Errorf("an endless dump gives %v", err)
	}
}

// On ext4, etcd's next sync waits for all data that is being flushed, which takes seconds for a whole dump.
func TestADumpIsSyncedInPieces(t *testing.T) {
	var written strings.Builder
	var synced []int
	w := inPieces(&written, func() error { synced = append(synced, written.Len()); return nil }, 1<<30)
	must(w.Write(make([]byte, 10)))
	must(w.Write(make([]byte, 1_000_000)))
	if err := w.Flush(); err != nil || len(synced) != 4 || synced[0] != pieceSize || synced[3] != 1_000_010 {
		t.Errorf("it was synced at %v; %v", synced, err)
	}
}

func TestWhichDumpsAreKept(t *testing.T) {
	f := dumpFolder(t.TempDir())
	rows := func(pattern string) string {
		paths := must(filepath.Glob(f.path(pattern)))
		return strings.TrimSpace(string(must(exec.Command("sh", append([]string{"-c",
			`zcat "$@" </dev/null 2>&1 | sed -n 's/^row \(.\).*/\1/p' | sort -u | xargs`, "sh"}, paths...)...).Output())))
	}
	// The scripts of early releases wrote no identifier.
	must(exec.Command("sh", "-c", `echo row a | gzip >"$0"`, f.path(newestDump)).Output())
	for _, step := range []struct{ database, row, newest, previous, largest, kept string }{
		{"1", "b-is-the-largest-by-0123456789", "b", "", "b", "a"},
		{"1", "c", "c", "b", "b", "a"},
		{"1", "d", "d", "c", "b", "a"},
		{"2", "e", "e", "", "e", "a b c d"},
	} {
		if err := dumpOf(t, f, step.database, "echo row "+step.row, 1<<20); err != nil {
			t.Fatal(err)
		}
		must(f.keep(step.database))
		got := [4]string{rows(newestDump), rows(previousDump), rows(largestDump), rows("kept.*/*")}
		if want := [4]string{step.newest, step.previous, step.largest, step.kept}; got != want {
			t.Errorf("after %s, the dumps hold %q, want %q", step.row, got, want)
		}
	}
	if entries := must(os.ReadDir(string(f))); len(entries) != 4 || f.databaseOf(newestDump) != "2" {
		t.Errorf("the folder has %v", entries)
	}
}

func TestOverdue(t *testing.T) {
	for _, c := range []struct {
		hours, running time.Duration
		failure, want  string
	}{
		{48, 99, "not saved: no room", ""},
		{49, 1, "", ""},
		{49, 2, "", "the last one is 2 days old"},
		{2160, 0, "not saved: no room", "the last one is 90 days old, and the last attempt was not saved: no room"},
	} {
		if got := describeOverdue(c.hours*time.Hour, c.running*time.Hour, c.failure); got != c.want {
			t.Errorf("%+v gives %q", c, got)
		}
	}
}

func TestOneDumpADay(t *testing.T) {
	f := dumpFolder(t.TempDir())
	if !f.isDue(time.Now()) {
		t.Error("the first one is not due")
	}
	if err := f.mark(triedMark, ""); err != nil {
		t.Fatal(err)
	}
	for later, want := range map[time.Duration]bool{time.Second: false, 23 * time.Hour: false, day: true, -day: true} {
		if f.isDue(time.Now().Add(later)) != want {
			t.Errorf("%v later, it is due: %t", later, !want)
		}
	}
}
