package upgrade

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"
)

// The board runs version 2, and has kept 1.
func TestCloseNoteKeepsTheWayBack(t *testing.T) {
	for _, c := range []struct {
		to   string
		step Step
		want string
	}{{"3", Passed, "23"}, {"3", Halted, "23"}, {"3", WentBack, "12"}, {"3", Withdrawn, "12"}, {"1", WentBack, "12"}} {
		d, n := Dir(t.TempDir()), noteAt(c.step)
		n.Attempt.Change.From, n.Attempt.Change.To = "2", c.to
		for _, version := range []string{"1", "2", c.to} {
			if err := os.WriteFile(d.Package(version), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(d.writeNote(n), d.closeNote(n)); err != nil {
			t.Fatal(err)
		}
		for _, version := range []string{"1", "2", "3"} {
			if _, err := os.Stat(d.Package(version)); (err == nil) != strings.Contains(c.want, version) {
				t.Errorf("to %s, %s: version %s: %v", c.to, c.step, version, err)
			}
		}
		_, open := d.Note()
		if got, err := d.Outcome(); got != n || err != nil || !errors.Is(open, fs.ErrNotExist) {
			t.Errorf("the outcome is %+v, %v; the note: %v", got, err, open)
		}
	}
}
