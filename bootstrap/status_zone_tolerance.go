package bootstrap

import (
	"slices"
	"strings"
)

// ZoneName returns the zone of a board as it was last seen, or "" for a board in none. It is unknown without `zones`,
// and for a board with another profile.
func ZoneName(s State, p Peer) (name string, known bool) {
	if p.ID == s.Self.ID {
		p = ownPeer(s)
	}
	names := strings.Split(" "+s.Want.Zones, " ")
	if s.Want.Zones == "" || p.Preferences != s.Want.Preferences || p.Zone < 0 || p.Zone >= len(names) {
		return "", false
	}
	return names[p.Zone], true
}

// criticalZones returns the zones whose loss costs more than spare of the working voters, or nil if the zone of one is
// unknown.
func criticalZones(s State, working []string, spare int) []string {
	if spare < 0 || len(working) == 0 {
		return nil
	}
	zones := map[string]string{}
	for _, member := range working {
		zone, known := ZoneName(s, lastMetadata(s, member))
		if !known {
			return nil
		}
		zones[member] = zone
	}
	critical, needed := []string{}, largestGroup(s, working)-spare
	for _, zone := range zones {
		rest := slices.DeleteFunc(slices.Clone(working), func(member string) bool { return zones[member] == zone })
		if largestGroup(s, rest) < needed && !slices.Contains(critical, zone) {
			critical = append(critical, zone)
		}
	}
	slices.Sort(critical)
	return critical
}

// zoneClause continues "tolerates the loss of 1 voter".
func (m Margin) zoneClause() string {
	switch {
	case m.CriticalZones == nil:
		return ""
	case len(m.CriticalZones) == 0:
		return ", or of any one zone"
	}
	var names []string
	for _, zone := range m.CriticalZones {
		if zone == "" {
			names = append(names, "the boards without a zone")
		} else {
			names = append(names, "zone "+zone)
		}
	}
	return ", but losing " + strings.Join(names, " or ") + " would stop writes"
}
