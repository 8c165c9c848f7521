package discovery

import (
	"testing"
)

// TestSeedInLocal has a seed in .local, which no DNS server knows: one board answers to its name by multicast, the
// other one looks for it and for nothing else.
func TestSeedInLocal(t *testing.T) {
	inNamespaces(t, 2, func(t *testing.T, board int) {
		c := cabled(t, board)
		if board == 1 {
			c.MDNS = true
		} else {
			c.Seeds = []Seed{{Host: boardID(1) + ".local"}}
		}
		meets(t, start(t, c), 3-board)
	})
}

func TestIsLocal(t *testing.T) {
	for name, want := range map[string]bool{
		"pi.local": true, "pi.local.": true, "PI.Local": true, "pi": false, "pi.local.example": false, "pilocal": false,
	} {
		if IsMulticastName(name) != want {
			t.Errorf("%s: %v", name, !want)
		}
	}
}
