package upgrade

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"muster/internal/rollout"
	"muster/internal/signed"
	"muster/internal/wholefile"
)

// TestReleasedFilesOpen reads root's files and the agent's record on the cards of each release that had upgrades.
func TestReleasedFilesOpen(t *testing.T) {
	cards, _ := filepath.Glob("../../../../../releases/*/board*.tar.gz")
	outcomes := map[Step]int{}
	for _, card := range cards {
		root := t.TempDir()
		if out, err := exec.Command("tar", "-xzf", card, "-C", root).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", card, err, out)
		}
		d, state := Dir(root)+DefaultDir, filepath.Join(root, "var/lib/muster")
		if !wholefile.Exists(string(d)) {
			continue
		}
		readWhole[rollout.Record](t, filepath.Join(state, "rollout.json"))
		readWhole[signed.Record](t, signed.RecordPath(state))
		if probation := d.path("probation.json"); wholefile.Exists(probation) { // from 0.2.0 on
			readWhole[rollout.Probation](t, probation)
		}
		last := readWhole[Note](t, d.path("last.json"))
		outcomes[last.Step]++
		from := last.Attempt.Change.From
		if _, p, err := d.WayBack(Board{Version: from}, ""); err != nil || p.Version != from {
			t.Errorf("%s: the kept package of version %s: %+v, %v", card, from, p, err)
		}
	}
	if outcomes[Passed] == 0 || outcomes[WentBack] == 0 {
		t.Errorf("want an upgrade that passed and one that went back, got %v", outcomes)
	}
}

// readWhole reads a sealed file, and fails if T has no place for one of its values.
func readWhole[T any](t *testing.T, path string) (v T) {
	t.Helper()
	if err := wholefile.ReadSealed(path, &v); err != nil {
		t.Fatal(err)
	}
	stored, _ := os.ReadFile(path)
	read, _ := json.Marshal(v)
	var want, got map[string]any
	if json.Unmarshal(stored, &want) != nil || json.Unmarshal(read, &got) != nil {
		t.Fatalf("%s is no JSON object", path)
	}
	delete(want, "sum")
	delete(want, "format")
	if !includes(got, want) {
		t.Errorf("%s holds\n%s\nand is read as\n%s", path, stored, read)
	}
	return v
}

// includes reports whether decoded JSON has all values of want. It may have more keys.
func includes(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		got, _ := got.(map[string]any)
		for key, value := range want {
			if !includes(got[key], value) {
				return false
			}
		}
		return true
	case []any:
		got, _ := got.([]any)
		return slices.EqualFunc(got, want, includes)
	}
	return got == want
}
