package agent

import (
	"path/filepath"
	"strings"
	"testing"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// TestRestoreFileCounts: the file matters until the fleet has a cluster that was restored, recovered, adopted, or
// filled from it by an earlier version.
func TestRestoreFileCounts(t *testing.T) {
	adopted := founding.Adoption("lab", 0xfeed)
	founded := founding.Plan{Cluster: "lab", Generation: 1, Token: "t", Founders: []founding.Founder{{Board: "a"}}}
	restored := founded
	restored.Former = []string{"feed"}
	for name, c := range map[string]struct {
		plan   *founding.Plan
		loaded string // "done" in the loaded.json of fa232c7; "": no such file
		counts bool
	}{
		"before founding":       {nil, "", true},
		"a founded cluster":     {&founded, "", true},
		"a restored cluster":    {&restored, "", false},
		"an adopted cluster":    {&adopted, "", false},
		"loaded before":         {&founded, "true", false},
		"loading was cut short": {&founded, "false", true},
	} {
		s := &self{dir: newDir(t), config: Config{ConfigDir: t.TempDir()}}
		s.state.Plan = c.plan
		put(t, filepath.Join(s.config.ConfigDir, "restore.db.gz"), "snapshot")
		if c.loaded != "" {
			put(t, s.dir.Path("loaded.json"), `{"cluster": "`+s.cluster()+`", "done": `+c.loaded+`}`)
		}
		if got := new(restoreFile).look(s); (got.Path != "") != c.counts {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// TestRestoreFileBesideAJoinOnlyProfile: such a board founds nothing, so it must say why the file has no effect.
func TestRestoreFileBesideAJoinOnlyProfile(t *testing.T) {
	s := &self{}
	s.state.RestoreFile = bootstrap.RestoreFile{Path: "/etc/muster/restore.db", Revision: 7}
	if got := new(restoreFile).warnings(s); len(got) > 0 {
		t.Errorf("on a board that may found: %v", got)
	}
	s.state.Want.JoinOnly = true
	if got := new(restoreFile).warnings(s); len(got) != 1 ||
		!strings.Contains(got[0].Text, "`agent recover --from /etc/muster/restore.db`") {
		t.Errorf("warnings: %v", got)
	}
}
