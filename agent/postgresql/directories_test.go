package postgresql

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/postgresql/decision"
)

// fill makes a directory with files like "name=text".
func fill(t *testing.T, dir string, files ...string) {
	t.Helper()
	for _, file := range files {
		name, text, _ := strings.Cut(file, "=")
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestInspect(t *testing.T) {
	const control = "global/pg_control=1"
	for name, c := range map[string]struct {
		files                      []string
		exists, partial, unstarted bool
	}{
		"missing":                     {},
		"a database":                  {[]string{control, "standby.signal"}, true, false, false},
		"a power cut early in a copy": {[]string{"backup_label"}, true, true, true},
		"a power cut late in a copy":  {[]string{control, "backup_label", "backup_manifest.tmp"}, true, true, true},
		"a power cut after a copy":    {[]string{control, "backup_label", "backup_manifest"}, true, false, true},
		"a power cut after pg_rewind": {[]string{control, "backup_label=BACKUP METHOD: pg_rewind"}, true, false, false},
		"damage":                      {[]string{"global/pg_control", "PG_VERSION"}, true, true, false},
	} {
		dir := filepath.Join(t.TempDir(), "patroni")
		fill(t, dir, c.files...)
		if got := must(inspect(dir)); got.Exists != c.exists || got.Partial != c.partial || got.Unstarted != c.unstarted {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestWhatCannotBeReadIsNotMissing(t *testing.T) {
	dir := t.TempDir()
	fill(t, dir, "patroni")
	if got, err := inspect(dir + "/patroni"); err == nil {
		t.Errorf("a file counts as %+v", got)
	}
}

func TestMove(t *testing.T) {
	for name, c := range map[string]struct {
		move          decision.Move
		before, after string // as SUFFIX=CONTENT
		fails         bool
	}{
		"aside":                     {decision.SetAside, "=a", ".stale=a", false},
		"never over another":        {decision.SetAside, "=a .stale=b", "=a .stale=b", true},
		"back":                      {decision.BringBack, ".stale=b", "=b", false},
		"a deletion is only begun":  {decision.DiscardOld, "=a .replaced=c .stale=b", "=a .replaced=c .replaced.~1~=b", false},
		"a second database is kept": {decision.KeepOld, "=a .kept=c .stale=b", "=a .kept=c .kept.~1~=b", false},
		"only one diverged is kept": {decision.KeepDiverged, "=a .diverged=c .stale=b", "=a .diverged=b .replaced=c", false},
	} {
		data := filepath.Join(t.TempDir(), "patroni")
		for directory := range strings.FieldsSeq(c.before) {
			suffix, content, _ := strings.Cut(directory, "=")
			fill(t, data+suffix, "file="+content)
		}
		err := move(c.move, data)
		var after []string
		for _, path := range siblings(data, "") {
			after = append(after, strings.TrimPrefix(path, data)+"="+string(must(os.ReadFile(path+"/file"))))
		}
		if got := strings.Join(after, " "); got != c.after || (err != nil) != c.fails {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

func TestALinkMakesADatabaseImmovable(t *testing.T) {
	for link, want := range map[string]bool{"pg_wal": true, "pg_tblspc/16384": true, "other": false} {
		dir := t.TempDir()
		fill(t, dir, "pg_tblspc/file")
		if err := os.Symlink("/mnt", filepath.Join(dir, link)); err != nil || isImmovable(dir) != want {
			t.Errorf("%s: want %t; %v", link, want, err)
		}
	}
}

func TestParseControl(t *testing.T) {
	var d decision.Directory
	parseControl(`Database system identifier:           7412
Latest checkpoint location:           1/28
Latest checkpoint's TimeLineID:       2
Time of latest checkpoint:            Fri Jan  8 10:00:00 2027
Minimum recovery ending location:     1/A0
Min recovery ending loc's timeline:   3
`, &d)
	if want := (decision.Directory{Identifier: "7412", Time: "Fri Jan  8 10:00:00 2027",
		Position: decision.Position{Timeline: 3, End: 1<<32 + 160}}); d != want {
		t.Errorf("%+v", d)
	}
}
