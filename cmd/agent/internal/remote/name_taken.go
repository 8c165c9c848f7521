package remote

import (
	"context"
	"errors"

	"muster/profiles"
)

// NameTaken reports whether another fleet on the network has the cluster name of a new profile.
func NameTaken(ctx context.Context, p *profiles.Profile) bool {
	// A beacon is enough, even if a firewall blocks the board's port.
	if p.Discovery.MDNS {
		if found, _ := beacons(p.Cluster)(ctx); len(found) > 0 {
			return true
		}
	}
	bySeeds := *p
	bySeeds.Discovery.MDNS = false
	fleet, err := Open(Config{Profile: &bySeeds, Notify: func(string) {}})
	if err == nil {
		_, err = fleet.Directory(ctx)
	}
	return errors.Is(err, ErrSecret)
}
