package remote

import (
	"strings"
	"testing"

	"muster/agent/control"
)

func TestRequestsGoToACapableBoard(t *testing.T) {
	for name, c := range map[string]struct {
		unwritable, left, quorum, named, want string
		clusters                              map[string]string
		stored                                bool
	}{
		"a read-only disk":                  {unwritable: "one", want: "two"},
		"only the other reaches the quorum": {quorum: "two", want: "two"},
		"it has left":                       {left: "one", want: "two"},
		"neither reaches it":                {want: "one"},
		"the other cannot write":            {unwritable: "two", quorum: "two", want: "one"},
		"the other has no quorum":           {unwritable: "one", quorum: "one", want: "one"},
		"the other has another cluster": {quorum: "two", clusters: map[string]string{"one": "a", "two": "b"},
			want: "one"},
		"the board is named":    {unwritable: "one", named: "127.0.34.1", want: "one"},
		"its snapshot is named": {unwritable: "one", stored: true, want: "one"},
	} {
		t.Run(name, func(t *testing.T) {
			l := twoBoards(t, "")
			l.mu.Lock()
			l.unwritable, l.left, l.quorum, l.clusters = c.unwritable, c.left, c.quorum, c.clusters
			l.mu.Unlock()
			f, client := l.requesting(c.named)
			f.config.Stored = c.stored
			err := client.Command(t.Context(), control.Rotate)
			l.mustHaveRequested(c.want)
			if (err != nil) != (c.want == c.unwritable) || err != nil && !strings.HasPrefix(err.Error(), "one: ") {
				t.Errorf("the request ends with %v; want an error only from the read-only board, with its name", err)
			}
		})
	}
}
