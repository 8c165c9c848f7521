package agent

import (
	"fmt"
	"slices"

	"muster/discovery"
)

// natWarning names a board that NAT keeps out of the fleet, or returns "". self is the ID under which this board
// gossips.
func natWarning(behind []discovery.Translation, self string) string {
	if len(behind) == 0 {
		return ""
	}
	t, who := behind[0], behind[0].Name
	if i := slices.IndexFunc(behind, func(t discovery.Translation) bool { return t.Board == self }); i >= 0 {
		t, who = behind[i], "this board"
	} else if len(behind) > 1 {
		who += fmt.Sprintf(" (one of %d)", len(behind))
	}
	return fmt.Sprintf("%s is behind NAT: its packets arrive from %s and boards beyond that router do not reach it "+
		"at %s, so it can neither found a cluster with them nor hold a seat; put it on their network, or give them "+
		"a route to %[3]s (forwarding ports is not enough)", who, t.Source, t.Address)
}
