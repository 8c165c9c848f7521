package remote

import (
	"testing"

	"muster/agent/control"
)

func TestRequestsGoToTheBoardThatStoresTheirSource(t *testing.T) {
	for name, c := range map[string]struct {
		source, named, want string
		onOne               string
		clusters            map[string]string
	}{
		"the other has the snapshot": {source: "0001-7", want: "two"},
		"both have it":               {source: "0001-7", onOne: "0001-7", want: "one"},
		"neither has it":             {source: "0002-9", want: "one"},
		"the board is named":         {source: "0001-7", named: "127.0.34.1", want: "one"},
		"the other has another cluster": {source: "0001-7", clusters: map[string]string{"one": "a", "two": "b"},
			want: "one"},
	} {
		t.Run(name, func(t *testing.T) {
			l := twoBoards(t, "")
			l.mu.Lock()
			l.snapshots, l.clusters = map[string]string{"one": c.onOne, "two": "0001-7"}, c.clusters
			l.mu.Unlock()
			f, client := l.requesting(c.named)
			f.config.Stored, f.config.Source = true, c.source
			if err := client.Command(t.Context(), control.Rotate); err != nil {
				t.Fatal(err)
			}
			l.mustHaveRequested(c.want)
		})
	}
}
