package remote

import (
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
)

func TestRequestsGoToAPreferredVersion(t *testing.T) {
	for name, c := range map[string]struct {
		versions                        string // of the boards one, two and three
		unwritable, quorum, named, want string
		clusters                        map[string]string
		stored                          bool
	}{
		"one board has the laptop's version": {versions: "old old own", want: "three"},
		"the first board has it":             {versions: "own own own", want: "one"},
		"none has it":                        {versions: "old old old", want: "one"},
		"one that has it cannot write":       {versions: "old own own", unwritable: "three", want: "two"},
		"the others have no quorum":          {versions: "old own own", quorum: "one", want: "one"},
		"the best has another cluster": {versions: "old old own", want: "one",
			clusters: map[string]string{"one": "a", "two": "a", "three": "b"}},
		"the board is named":    {versions: "old own own", named: "127.0.34.1", want: "one"},
		"its snapshot is named": {versions: "old own own", stored: true, want: "one"},
	} {
		t.Run(name, func(t *testing.T) {
			l, versions := twoBoards(t, ""), strings.Fields(c.versions)
			l.start("three", "127.0.34.3")
			l.mu.Lock()
			l.versions = map[string]string{"one": versions[0], "two": versions[1], "three": versions[2]}
			l.unwritable, l.quorum, l.clusters = c.unwritable, c.quorum, c.clusters
			l.mu.Unlock()
			f, client := l.requesting(c.named)
			f.config.Stored = c.stored
			f.config.Version = "own"
			if err := client.Command(t.Context(), control.Rotate); err != nil {
				t.Fatal(err)
			}
			l.mustHaveRequested(c.want)
			if told := slices.Contains(l.notes, "one runs Muster "+versions[0]+", asking "+c.want+" instead"); told != (c.want != "one") {
				t.Errorf("notes: %q", l.notes)
			}
		})
	}
}
