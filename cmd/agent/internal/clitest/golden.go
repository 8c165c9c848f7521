package clitest

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the golden files and the generated references")

// Golden compares with testdata/name, or writes it with -update.
func Golden(t *testing.T, name, got string) {
	t.Helper()
	Generated(t, filepath.Join("testdata", name), got)
}

// Generated compares with a file, or writes it with -update.
func Generated(t *testing.T, path, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s differs (run this test with -update to rewrite it):\n%s", path, firstDifference(got, string(want)))
	}
}

// firstDifference shows both texts from the first line in which they differ.
func firstDifference(got, want string) string {
	g, w := strings.SplitAfter(got, "\n"), strings.SplitAfter(want, "\n")
	n := 0
	for n < min(len(g), len(w)) && g[n] == w[n] {
		n++
	}
	excerpt := func(lines []string) string { return strings.Join(lines[n:min(n+15, len(lines))], "") }
	return fmt.Sprintf("--- got, from line %d\n%s--- want\n%s", n+1, excerpt(g), excerpt(w))
}
