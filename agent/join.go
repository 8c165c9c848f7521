package agent

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/discovery"
	"muster/profiles"
)

// aloneAfterJoin is how long a board looks for the others by the fleet's settings, before it does so by its file.
const aloneAfterJoin = 20 * time.Second

// joinHere carries out `agent join --foreground`, whose file is installed by now. That command also starts a container
// after each boot, which must not undo the fleet's settings. So only a changed file is put in force at once.
func (a *Agent) joinHere() {
	c := a.board.config
	if c.Profile == "" || c.Restarted {
		return
	}
	a.profile.seeking = true
	last, err := statedir.LastProfile(c.StateDir)
	if file, fileErr := profiles.Load(a.profile.path); err == nil && fileErr == nil && len(edited(file, last)) > 0 {
		a.overrideSettings(file, "")
	}
}

// seekByFile adds the file's seeds and mDNS to the fleet's, if a board that was joined finds nobody without them. The
// others may only be off, so the fleet's settings stay until the file's have found a board.
func (a *Agent) seekByFile(ctx context.Context) {
	f, s := a.fleet, &a.board.state
	switch {
	case !a.profile.seeking || f == nil:
	case f.peers.byFile:
		if f.file.Discovery.MDNS && !f.profile.Discovery.MDNS && metByBeacon(*s, f.peers.knew) {
			a.profile.seeking = false
			if a.overrideSettings(f.file, "discovery.mdns") {
				a.restart.ask(s.Now, "it found the other boards only through mDNS, so it is enabling mDNS as set in "+
					"its profile file")
			}
		}
	case bootstrap.QuorumAnswers(*s) || slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool { return p.Alive }):
		a.profile.seeking = false
	case s.Now.Sub(a.server.Started) >= aloneAfterJoin:
		now, wider := f.profile.Discovery, widened(f.profile.Discovery, f.file.Discovery)
		if wider.MDNS == now.MDNS && len(wider.Seeds) == len(now.Seeds) {
			a.profile.seeking = false
			return
		}
		a.board.log.Info().Msg("no other board has responded, so this board is also trying the seeds and the mDNS " +
			"setting in its local profile file")
		f.peers.byFile, f.peers.knew = true, discovery.KnownAddresses(a.board.dir.Path(knownPeersFile))
		if err := f.closeGossip(ctx); err != nil { // the next pass starts it again
			a.board.log.Warn().Err(err).Msg("gossip did not stop cleanly. It restarts automatically, so no action is needed")
		}
	}
}

// widened returns the fleet's ways to find boards, with those of the file.
func widened(fleet, file profiles.Discovery) profiles.Discovery {
	fleet.MDNS, fleet.Seeds = fleet.MDNS || file.MDNS, slices.Clone(fleet.Seeds)
	for _, seed := range file.Seeds {
		if !slices.Contains(fleet.Seeds, seed) {
			fleet.Seeds = append(fleet.Seeds, seed)
		}
	}
	return fleet
}

// metByBeacon reports whether a living board has shown a beacon, from an address that was not known.
func metByBeacon(s bootstrap.State, knew []netip.Addr) bool {
	return slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
		return p.Alive && slices.ContainsFunc(s.Beacons, func(b bootstrap.Beacon) bool { return b.Board == p.ID }) &&
			!slices.ContainsFunc(knew, func(a netip.Addr) bool { return a.String() == p.Address })
	})
}

// overrideSettings lets the profile file override the fleet's settings, and reports whether that changes a value.
func (a *Agent) overrideSettings(file *profiles.Profile, prefix string) bool {
	keys, warning, err := placing.Prevail(a.board.config.StateDir, file, prefix, 0)
	if err != nil {
		warning = err.Error() + ". Check the disk, and run `agent join --profile FILE` again"
	}
	if warning != "" {
		a.board.log.Warn().Msg(warning)
	}
	return len(keys) > 0
}
