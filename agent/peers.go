package agent

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/discovery"
	"muster/profiles"
)

// peers wraps gossip: it publishes this board's metadata and decodes that of other boards.
type peers struct {
	log           zerolog.Logger
	gossip        *discovery.Gossip // nil until there is an address to gossip from
	id            string            // the board ID used in gossip
	trouble       string            // why gossip is not running
	byFile        bool              // the file's seeds and mDNS are used beside the fleet's
	knew          []netip.Addr      // where boards were known to be when byFile was set
	retryAt       time.Time
	metadata      map[string]*decodedMetadata // by board ID
	newer         newerMessage                // the last ignored message
	shown         discovery.Metadata          // this board's own, as last published
	metadataError string                      // why the published metadata is stale, or ""
}

// decodedMetadata caches a peer's decoded metadata, which rarely changes between iterations.
type decodedMetadata struct {
	shown discovery.Metadata
	says  bootstrap.Peer
	known bool // this peer's metadata has been decoded at least once
}

// show publishes this board's metadata. On an error it logs once and leaves the previous metadata in place.
func (ps *peers) show(b discovery.Metadata, err error) {
	why := ""
	if err != nil {
		why = err.Error()
	} else {
		ps.gossip.SetMetadata(b)
		ps.shown = b
	}
	if ps.metadataError != why && why != "" {
		ps.log.Error().Err(err).Msg("could not publish this board's state, so the other boards still see its " +
			"previous state. The agent will retry. If this persists, collect a bug report with `agent report`")
	}
	ps.metadataError = why
}

// list returns the peers with their liveness and metadata. If a peer's metadata is unreadable, its previous metadata
// stays in use.
func (ps *peers) list() []bootstrap.Peer {
	if ps.gossip == nil {
		return nil
	}
	return ps.read(ps.gossip.Peers())
}

func (ps *peers) read(seen []discovery.Peer) []bootstrap.Peer {
	out, metadata := make([]bootstrap.Peer, 0, len(seen)), make(map[string]*decodedMetadata, len(seen))
	for _, p := range seen {
		b := ps.metadata[p.Board]
		if b == nil {
			b = &decodedMetadata{}
		}
		if b.shown != p.Metadata {
			b.shown = p.Metadata
			if says, err := bootstrap.DecodeMetadata(p.Text()); err != nil {
				ps.log.Warn().Err(err).Str("board", p.Board).Msg("could not decode a board's gossip metadata, so " +
					"that board's state may be outdated or unknown on this board. Check whether it runs a newer " +
					"version of Muster")
			} else {
				// A board leaves out its nameplate when its metadata is full.
				says.Nameplate.Model = cmp.Or(says.Nameplate.Model, b.says.Nameplate.Model)
				says.Nameplate.Number = cmp.Or(says.Nameplate.Number, b.says.Nameplate.Number)
				b.says, b.known = says, true
			}
		}
		metadata[p.Board] = b
		if b.known {
			peer := b.says
			peer.Address, peer.GossipPort, peer.Alive, peer.Since, peer.Doubled =
				addressText(p.Address), p.Port, p.Alive, p.Since, p.Doubled
			out = append(out, peer)
		}
	}
	ps.metadata = metadata
	return out
}

// beacons returns the beacons nearby, or nil without gossip.
func (ps *peers) beacons() []discovery.ReceivedBeacon {
	if ps.gossip == nil {
		return nil
	}
	return ps.gossip.Beacons()
}

// failedSeed names a wrong port in the profile as the cause, rather than the failed connection that follows from it.
func failedSeed(s discovery.FailedSeed, p *profiles.Profile) bootstrap.FailedSeed {
	if _, text, err := net.SplitHostPort(s.Seed); err == nil {
		port, _ := strconv.Atoi(text)
		s.Why = cmp.Or(p.WrongSeedPort(port), s.Why)
	}
	return bootstrap.FailedSeed(s)
}

// observe adds the facts from gossip and beacons.
func (ps *peers) observe(o *bootstrap.Observation, p *profiles.Profile, own discovery.Secrets) {
	o.Peers = bootstrap.Present(ps.list())
	o.Backlog = ps.gossip.Backlog()
	o.Strangers = strangers(ps.gossip, p.Cluster, own, o.Now)
	for _, s := range ps.gossip.FailedSeeds() {
		o.FailedSeeds = append(o.FailedSeeds, failedSeed(s, p))
	}
	for _, b := range ps.gossip.Beacons() {
		o.Beacons = append(o.Beacons, bootstrap.Beacon{Board: b.Board, Name: b.Name, Address: b.Address.String(),
			Seen: b.Seen})
	}
	for _, p := range ps.gossip.Contested() {
		o.Contested = append(o.Contested, bootstrap.Beacon{Board: p.Board, Name: p.Name, Address: p.Address.String(),
			Seen: o.Now})
	}
	if twins := ps.gossip.Shadows(); len(twins) > 0 {
		o.Shadow = twins[0].Address.String()
		if says, err := bootstrap.DecodeMetadata(twins[0].Text()); err == nil {
			o.ShadowSays = says
		}
	}
	for _, p := range ps.gossip.Unresponsive() {
		o.Unresponsive = append(o.Unresponsive, p.Board)
	}
	for _, p := range ps.gossip.WithoutDatagrams() {
		o.Blocked = append(o.Blocked, bootstrap.Port{Board: p.Board, Number: p.Port, Loss: bootstrap.LossUDP})
	}
}

// link returns what gossip has measured of this board's link.
func (ps *peers) link(s bootstrap.State) bootstrap.Link {
	switch sound, lossy := ps.gossip.Link(bootstrap.WantsLink(s)); {
	case sound:
		return bootstrap.LinkSound
	case lossy:
		return bootstrap.LinkLossy
	}
	return bootstrap.LinkUnknown
}

// showsPlan reports whether a live peer's metadata shows the plan with this digest.
func (ps *peers) showsPlan(digest string) bool {
	return slices.ContainsFunc(ps.list(), func(p bootstrap.Peer) bool { return p.Alive && p.Plan == digest })
}

// tooOld reports whether a board is known to run a version that cannot work with this one.
func (ps *peers) tooOld(board string) bool {
	return slices.ContainsFunc(ps.list(), func(p bootstrap.Peer) bool { return p.ID == board && p.TooOld() })
}

// failed records why gossip could not start, and schedules a retry.
func (ps *peers) failed(err error) {
	if ps.trouble != err.Error() {
		ps.log.Error().Err(err).Msg("could not start gossip with the other boards, will retry. This board cannot " +
			"communicate with them until the error is fixed")
	}
	ps.trouble, ps.retryAt = err.Error(), time.Now().Add(2*time.Second)
}

// strangerTTL is how long a board is reported after its last rejected packet.
const strangerTTL = 2 * time.Minute

// strangers returns nearby boards of other fleets, detected by their beacons or by packets that carry this cluster's
// name but cannot be decrypted.
func strangers(g *discovery.Gossip, cluster string, own discovery.Secrets, now time.Time) []bootstrap.Stranger {
	var out []bootstrap.Stranger
	seen := map[string]bool{}
	for _, s := range g.Beacons() {
		if at := s.Address.String(); !own.Understands(s.Fingerprint) && !seen[at] {
			seen[at] = true
			out = append(out, bootstrap.Stranger{Name: s.Name, Address: at, Cluster: s.Cluster})
		}
	}
	for _, r := range g.Rejected() {
		if at := r.Address.String(); r.Why == discovery.AnotherSecret && now.Sub(r.Last) < strangerTTL && !seen[at] {
			seen[at] = true
			out = append(out, bootstrap.Stranger{Address: at, Cluster: cluster})
		}
	}
	slices.SortFunc(out, func(x, y bootstrap.Stranger) int { return cmp.Compare(x.Address, y.Address) })
	return out
}
