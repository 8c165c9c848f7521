package packaging

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	dumpHeader = "-- Database system identifier: "
	// dumpedServer is the start of a stand-in for runuser. The rest prints the rows.
	dumpedServer = "#!/bin/sh\ncase $* in *system_identifier*) echo ${DATABASE:-1}; exit; esac\necho 'COPY notes FROM stdin;'\n"
)

// On ext4, etcd's next sync waits for all data that is being flushed, which takes seconds for a whole dump.
func TestDumpIsSyncedInPieces(t *testing.T) {
	need(t, "strace")
	dir := t.TempDir()
	write(t, dir+"/agent", "#!/bin/sh\n", 0o755)
	write(t, dir+"/runuser", dumpedServer+"head -c 1000000 /dev/urandom | base64\n", 0o755)
	script := strings.ReplaceAll(read(t, "applications/postgresql/sbin/muster-dump"), "/var/backups/postgresql", dir)
	run(t, []string{"PATH=" + dir + ":" + os.Getenv("PATH")}, "strace", "-f", "-y", "-s0", "-e", "trace=openat,write",
		"-o", dir+"/trace", "bash", "-c", script)
	run(t, nil, "gzip", "-t", dir+"/newest.sql.gz")
	trace := read(t, dir+"/trace")
	if opened := regexp.MustCompile(`"unfinished", O_WRONLY\S*`).FindString(trace); !strings.Contains(opened, "O_DSYNC") {
		t.Fatalf("the dump is opened as %s", opened)
	}
	// Many small synced writes would wear the card.
	writes := regexp.MustCompile(`write\(\d+<\S+/unfinished>, \S+ (\d+)`).FindAllStringSubmatch(trace, -1)
	if len(writes) < 4 || len(writes) > 5 {
		t.Errorf("a megabyte took %d writes", len(writes))
	}
	for _, w := range writes {
		if size, _ := strconv.Atoi(w[1]); size > 256<<10 {
			t.Errorf("one write has %d bytes", size)
		}
	}
}

func TestDumpsOfAnotherDatabaseAreKept(t *testing.T) {
	dir := t.TempDir()
	write(t, dir+"/agent", "#!/bin/sh\n", 0o755)
	write(t, dir+"/runuser", dumpedServer+"echo row $ROW\n", 0o755)
	script := strings.ReplaceAll(read(t, "applications/postgresql/sbin/muster-dump"), "/var/backups/postgresql", dir)
	// An older script wrote no identifier.
	run(t, nil, "sh", "-c", `echo row a | gzip >"$0/newest.sql.gz"`, dir)
	for _, step := range []struct{ identifier, row, kept string }{
		{"1", "b", "a"},
		{"1", "c", "a"},
		{"2", "d", "a b c"},
		{"2", "e", "a b c"},
	} {
		run(t, nil, "rm", "-f", dir+"/tried")
		run(t, []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "DATABASE=" + step.identifier, "ROW=" + step.row}, "bash", "-c", script)
		if got := run(t, nil, "sh", "-c", `zcat "$0"/kept.*/* | sed -n 's/^row //p' | sort -u | xargs`, dir); got != step.kept+"\n" {
			t.Errorf("after dump %s, the kept dumps hold %q, want %q", step.row, got, step.kept)
		}
		want := dumpHeader + step.identifier + "\nCOPY notes FROM stdin;\nrow " + step.row + "\n"
		if got := run(t, nil, "zcat", dir+"/newest.sql.gz"); got != want {
			t.Errorf("the newest dump is %q, want %q", got, want)
		}
	}
}

func TestDumpsStartAtDifferentTimes(t *testing.T) {
	if timer := read(t, "applications/postgresql/systemd/muster-dump.timer"); !strings.Contains(timer, "\nRandomizedDelaySec=") {
		t.Errorf("boards that boot together would dump together:\n%s", timer)
	}
}

// TestCardsPostgreSQLDump runs the script against a real server.
func TestCopyDumpKeepsTheLastCopy(t *testing.T) {
	dir, bin := t.TempDir(), t.TempDir()
	run(t, nil, "./applications.sh", bin)
	script, copied := bin+"/postgresql/copy-dump", dir+"/my lab.sql.gz"
	psql := func(does string) []string {
		write(t, bin+"/psql", "#!/bin/sh\ncase $* in *modification*) echo ${HOURS:-47}; exit; esac\n"+does, 0o755)
		return []string{"PATH=" + bin + ":" + os.Getenv("PATH")}
	}
	run(t, psql("echo first | gzip | base64"), script, copied)
	fails(t, psql("exit 2"), script, copied)
	fails(t, append(psql("echo stale | gzip | base64"), "HOURS=48"), script, copied)
	fails(t, psql("seq 9999 | gzip | head -c 999 | base64"), script, copied)
	fails(t, psql("echo second | gzip | base64"), script, dir)
	fails(t, psql("echo second | gzip | base64"), script)
	files, _ := filepath.Glob(dir + "/*")
	if !slices.Equal(files, []string{copied}) || run(t, nil, "zcat", copied) != "first\n" {
		t.Errorf("the first copy is not all that is left: %q", files)
	}
	if mode := run(t, nil, "stat", "-c", "%a", copied); mode != "600\n" {
		t.Errorf("the copy has mode %s", mode)
	}

	for _, step := range []struct{ identifier, rows, want string }{
		{"1", "monday", "monday first"},
		{"1", "friday", "friday first"},
		{"2", "new", "new first friday"},
		// The dumps of older cards name no database.
		{"", "unknown", "unknown first friday new"},
		{"", "unknown", "unknown first friday new"},
		{"", "later", "later first friday new unknown"},
	} {
		dump := "echo " + step.rows
		if step.identifier != "" {
			dump = "echo '" + dumpHeader + step.identifier + "'; " + dump
		}
		run(t, psql("("+dump+") | gzip -n | base64"), script, copied)
		got := run(t, nil, "sh", "-c", `{ zcat "$0"; zcat "$0".kept.* | sort; } | grep -v '^--' | xargs`, copied)
		if got != step.want+"\n" {
			t.Fatalf("the copy and the kept files hold %q, want %q", got, step.want)
		}
	}
}
