package secrets

import (
	"maps"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/internal/settings"
)

// renewedApplications lists the applications whose certificates the boards renew, one on each line with its boards.
// Muster cannot tell which of them read their files again, so it names them all.
func renewedApplications(issued []control.Certificate, expelled []string, now time.Time) string {
	boards := map[string][]string{}
	for _, c := range issued {
		if !c.Kept || !c.Works(now) || slices.Contains(expelled, c.Board) {
			continue
		}
		if !slices.Contains(boards[c.Name], c.Board) { // during a rotation, a board has issued two
			boards[c.Name] = append(boards[c.Name], c.Board)
		}
	}
	var lines strings.Builder
	for _, name := range slices.Sorted(maps.Keys(boards)) {
		lines.WriteString("\n  " + output.OneLine(name+" on "+settings.Some(boards[name])))
	}
	return lines.String()
}

// sayRestarts follows the end of a secret. issued is the list from before, when its certificates still worked.
func (g *Group) sayRestarts(issued []control.Certificate, expelled []string) error {
	applications := renewedApplications(issued, expelled, g.Now())
	if applications == "" {
		return nil
	}
	return g.Println("These applications have new certificates. One that reads them only at startup has lost access " +
		"to etcd, so restart it now, unless it has already restarted with the new files:" + applications)
}
