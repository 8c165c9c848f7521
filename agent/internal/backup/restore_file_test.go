package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// The file matters until the fleet has a cluster that was restored, recovered, adopted, or loaded from the file as a
// stored loaded.json records.
func TestRestoreFileCounts(t *testing.T) {
	adopted := founding.Adoption("lab", 0xfeed)
	founded := founding.Plan{Cluster: "lab", Generation: 1, Token: "t", Founders: []founding.Founder{{Board: "a"}}}
	restored := founded
	restored.Former = []string{"feed"}
	for name, c := range map[string]struct {
		plan   *founding.Plan
		loaded string // "done" in a stored loaded.json; "": no such file
		counts bool
	}{
		"before founding":       {nil, "", true},
		"a founded cluster":     {&founded, "", true},
		"a restored cluster":    {&restored, "", false},
		"an adopted cluster":    {&adopted, "", false},
		"loaded before":         {&founded, "true", false},
		"loading was cut short": {&founded, "false", true},
	} {
		r, s := NewRestoreFile(stateDir(t), t.TempDir()), bootstrap.State{}
		s.Plan = c.plan
		cluster := bootstrap.ClusterOf(s, s.Disk, s.Plan)
		writeFile(t, filepath.Join(r.configDir, "restore.db.gz"), "snapshot")
		if c.loaded != "" {
			writeFile(t, r.dir.Path("loaded.json"), `{"cluster": "`+cluster+`", "done": `+c.loaded+`}`)
		}
		if got := r.Facts(s, cluster, false); (got.Path != "") != c.counts {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// A join-only board never founds a cluster, so it must explain why the file has no effect.
func TestRestoreFileBesideAJoinOnlyProfile(t *testing.T) {
	var s bootstrap.State
	s.RestoreFile = bootstrap.RestoreFile{Path: "/etc/muster/restore.db", Revision: 7}
	if got := new(RestoreFile).Warnings(s, ""); len(got) > 0 {
		t.Errorf("on a board that may found: %v", got)
	}
	s.Want.JoinOnly = true
	if got := new(RestoreFile).Warnings(s, ""); len(got) != 1 ||
		!strings.Contains(got[0].Text(), "`agent recover --from /etc/muster/restore.db`") {
		t.Errorf("warnings: %v", got)
	}
}

func stateDir(t *testing.T) *statedir.Dir {
	t.Helper()
	d, err := statedir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	return d
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}
