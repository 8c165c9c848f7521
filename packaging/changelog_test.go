package packaging

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestChangelogKeepsTheTextOfItems(t *testing.T) {
	need(t, "awk")
	dir := t.TempDir()
	write(t, filepath.Join(dir, "changelog.sh"), read(t, "changelog.sh"), 0o644)
	write(t, filepath.Join(dir, "CHANGELOG.md"), "# Changelog\n\n## 2\n\nProse.\n\n"+
		"- An [item\n  on](a.md#b) two [lines](c.md).\n\n"+
		"### Upgrading\n\n- "+strings.Repeat("word ", 15)+"\n\n"+
		"### Steps\n\n1. **First\n   step.** Why.\n10. Last step.\n\n## 1\n\n- Older.\n", 0o644)
	got := run(t, []string{"SOURCE_DATE_EPOCH=" + testEpoch, "LC_ALL=C"},
		"sh", "-c", `cd "$0" && sh changelog.sh 2 M`, dir)
	want := "muster (2) stable; urgency=medium\n\n  * An item on two lines.\n  * Upgrading:\n    -" +
		strings.Repeat(" word", 14) + "\n      word\n" +
		"  * Steps:\n    - First step. Why.\n    - Last step.\n\n -- M  Sun, 01 Mar 2026 00:00:00 +0000\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestChangelogHasTheRelease(t *testing.T) {
	if release := read(t, "../cmd/agent/VERSION"); !strings.Contains(read(t, "../CHANGELOG.md"), "\n## "+release) {
		t.Errorf("CHANGELOG.md has no section for %s", release)
	}
}
