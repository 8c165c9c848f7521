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

// savedByPostgreSQLSetup returns the text of a file that the setup writes on a board.
func savedByPostgreSQLSetup(t *testing.T, path string) string {
	t.Helper()
	found := regexp.MustCompile(`\nsave ` + path + ` .*\n(?s:(.*?)\nEND\n)`).FindStringSubmatch(read(t, "applications/postgresql.sh"))
	if found == nil {
		t.Fatalf("the setup does not write %s", path)
	}
	return found[1]
}

// On ext4, etcd's next sync waits for all data that is being flushed, which takes seconds for a whole dump.
func TestDumpIsSyncedInPieces(t *testing.T) {
	need(t, "strace")
	dir := t.TempDir()
	write(t, dir+"/agent", "#!/bin/sh\n", 0o755)
	write(t, dir+"/runuser", "#!/bin/sh\necho 'COPY notes FROM stdin;'; head -c 1000000 /dev/urandom | base64\n", 0o755)
	script := strings.ReplaceAll(savedByPostgreSQLSetup(t, "/usr/local/sbin/muster-dump"), "/var/backups/postgresql", dir)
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

func TestDumpsStartAtDifferentTimes(t *testing.T) {
	if timer := savedByPostgreSQLSetup(t, "/etc/systemd/system/muster-dump.timer"); !strings.Contains(timer, "\nRandomizedDelaySec=") {
		t.Errorf("boards that boot together would dump together:\n%s", timer)
	}
}

// TestCardsPostgreSQLDump runs the script against a real server.
func TestCopyDumpKeepsTheLastCopy(t *testing.T) {
	dir, bin := t.TempDir(), t.TempDir()
	run(t, nil, "./applications.sh", bin)
	script, copied := bin+"/postgresql/copy-dump", dir+"/my lab.sql.gz"
	psql := func(does string) []string {
		write(t, bin+"/psql", "#!/bin/sh\ncase $* in *system_identifier*) echo ${DATABASE:-1}; exit; esac\n"+does, 0o755)
		return []string{"PATH=" + bin + ":" + os.Getenv("PATH")}
	}
	run(t, psql("echo first | gzip | base64"), script, copied)
	fails(t, psql("exit 2"), script, copied)
	fails(t, psql("seq 9999 | gzip | head -c 999 | base64"), script, copied)
	fails(t, psql("echo second | gzip | base64"), script, dir)
	fails(t, psql("echo second | gzip | base64"), script)
	files, _ := filepath.Glob(dir + "/*")
	if !slices.Equal(files, []string{copied, copied + ".identifier"}) || run(t, nil, "zcat", copied) != "first\n" {
		t.Errorf("the first copy is not all that is left: %q", files)
	}
	if mode := run(t, nil, "stat", "-c", "%a", copied); mode != "600\n" {
		t.Errorf("the copy has mode %s", mode)
	}

	copies := func(want string) {
		t.Helper()
		if got := run(t, nil, "sh", "-c", `zcat "$0"; for f in "$0".kept.*; do zcat <"$f"; done 2>/dev/null | sort`, copied); got != want {
			t.Errorf("the copies hold %q, want %q", got, want)
		}
	}
	run(t, psql("echo second | gzip | base64"), script, copied)
	copies("second\n")
	run(t, append(psql("echo third, of a new database | gzip | base64"), "DATABASE=2"), script, copied)
	copies("third, of a new database\nsecond\n")
	// Earlier releases noted no identifier.
	run(t, nil, "rm", copied+".identifier")
	run(t, append(psql("echo fourth | gzip | base64"), "DATABASE=2"), script, copied)
	copies("fourth\nsecond\nthird, of a new database\n")
}
