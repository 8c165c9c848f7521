package agent

import (
	"cmp"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/discovery"
)

// peers is how this board shows itself to the other boards of its fleet, and what it sees of them.
type peers struct {
	log        zerolog.Logger
	gossip     *discovery.Gossip // nil until there is an address to gossip from
	id         string            // the board ID under which it gossips
	trouble    string            // why there is none, in words
	retryAt    time.Time
	badges     map[string]*badge // by board ID
	newer      newerMessage      // the last one that was ignored
	badgeError string            // why this board's badge is not the present one, or ""
}

// badge is what another board showed last. Most badges are the same at every look, and are read once.
type badge struct {
	shown discovery.Badge
	says  bootstrap.Peer
	known bool // one of this board could be read
}

// show gives this board's badge to gossip. Nothing waits for that: one that cannot be shown leaves the one before.
func (ps *peers) show(b discovery.Badge, err error) {
	why := ""
	if err != nil {
		why = err.Error()
	} else {
		ps.gossip.SetBadge(b)
	}
	if ps.badgeError != why && why != "" {
		ps.log.Error().Err(err).Msg("this board's badge is not spread; the one before stays")
	}
	ps.badgeError = why
}

// list are the other boards, as gossip sees them and their badges tell. A badge that cannot be read changes nothing:
// its board stays what it was.
func (ps *peers) list() []bootstrap.Peer {
	if ps.gossip == nil {
		return nil
	}
	return ps.read(ps.gossip.Peers())
}

func (ps *peers) read(seen []discovery.Peer) []bootstrap.Peer {
	out, badges := make([]bootstrap.Peer, 0, len(seen)), make(map[string]*badge, len(seen))
	for _, p := range seen {
		b := ps.badges[p.Board]
		if b == nil {
			b = &badge{}
		}
		if b.shown != p.Badge {
			b.shown = p.Badge
			if says, err := bootstrap.DecodeBadge(p.Text()); err != nil {
				ps.log.Warn().Err(err).Str("board", p.Board).Msg("what this board says about itself cannot be read")
			} else {
				b.says, b.known = says, true
			}
		}
		badges[p.Board] = b
		if b.known {
			peer := b.says
			peer.Address, peer.GossipPort, peer.Alive, peer.Since, peer.Doubled =
				addressText(p.Address), p.Port, p.Alive, p.Since, p.Doubled
			out = append(out, peer)
		}
	}
	ps.badges = badges
	return out
}

// sightings are the beacons nearby; none without gossip.
func (ps *peers) sightings() []discovery.Sighting {
	if ps.gossip == nil {
		return nil
	}
	return ps.gossip.Sightings()
}

// observe adds what gossip and beacons show.
func (ps *peers) observe(o *bootstrap.Observation, cluster string, own discovery.Secrets) {
	o.Peers = bootstrap.Present(ps.list())
	o.Backlog = ps.gossip.Backlog()
	o.Strangers = strangers(ps.gossip, cluster, own, o.Now)
	for _, b := range ps.gossip.Sightings() {
		o.Beacons = append(o.Beacons, bootstrap.Beacon{Board: b.Board, Name: b.Name, Address: b.Address.String(),
			Seen: b.Seen})
	}
	for _, p := range ps.gossip.Contested() {
		o.Contested = append(o.Contested, bootstrap.Beacon{Board: p.Board, Name: p.Name, Address: p.Address.String(),
			Seen: o.Now})
	}
	if twins := ps.gossip.Shadows(); len(twins) > 0 {
		o.Shadow = twins[0].Address.String()
		if says, err := bootstrap.DecodeBadge(twins[0].Text()); err == nil {
			o.ShadowSays = says
		}
	}
	for _, p := range ps.gossip.WithoutDatagrams() {
		o.Blocked = append(o.Blocked, bootstrap.Port{Board: p.Board, Number: p.Port, Loss: bootstrap.LossUDP})
	}
}

// showsPlan reports whether a living board shows on its badge that it knows a plan.
func (ps *peers) showsPlan(digest string) bool {
	return slices.ContainsFunc(ps.list(), func(p bootstrap.Peer) bool { return p.Alive && p.Plan == digest })
}

// failed notes why this board cannot gossip.
func (ps *peers) failed(err error) {
	if ps.trouble != err.Error() {
		ps.log.Error().Err(err).Msg("this board cannot take part; it tries again")
	}
	ps.trouble, ps.retryAt = err.Error(), time.Now().Add(2*time.Second)
}

// strangerTTL is how long a board whose packets were refused is told of.
const strangerTTL = 2 * time.Minute

// strangers are boards nearby that are not of this fleet: by their beacons, and
// by packets with our cluster's name that our key cannot open.
func strangers(g *discovery.Gossip, cluster string, own discovery.Secrets, now time.Time) []bootstrap.Stranger {
	var out []bootstrap.Stranger
	seen := map[string]bool{}
	for _, s := range g.Sightings() {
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
