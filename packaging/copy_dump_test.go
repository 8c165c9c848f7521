package packaging

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

const dumpHeader = "-- Database system identifier: "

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
