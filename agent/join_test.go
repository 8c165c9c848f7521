package agent

import (
	"slices"
	"testing"

	"muster/profiles"
)

func TestWidenedGivesUpNoWayOfTheFleet(t *testing.T) {
	a, b := profiles.Seed{Host: "a", Port: 1}, profiles.Seed{Host: "b", Port: 1}
	for _, mdns := range []bool{false, true} {
		got := widened(profiles.Discovery{MDNS: mdns, Seeds: []profiles.Seed{a}},
			profiles.Discovery{MDNS: !mdns, Seeds: []profiles.Seed{b, a}})
		if !got.MDNS || !slices.Equal(got.Seeds, []profiles.Seed{a, b}) {
			t.Errorf("the fleet's mDNS is %v: %+v", mdns, got)
		}
	}
}
