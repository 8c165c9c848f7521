package discovery

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/rs/zerolog"

	"muster/internal/wholefile"
)

// Seed is a host name or address where other boards may be found.
type Seed struct {
	Host string
	Port int // 0: the gossip port of Config
}

// Config says how to gossip.
type Config struct {
	Cluster   string // label of every packet, 1 to 255 bytes
	Secrets   Secrets
	Metadata  Metadata
	Address   netip.Addr // bound and advertised
	Port      int        // UDP and TCP, 1 to 65535
	Seeds     []Seed
	KnownFile string              // known peers, for a cold start without seeds; "" none
	Write     wholefile.WriteFunc // replaces KnownFile; needed with it
	Expected  int                 // keep joining until that many boards, this one included, are seen alive
	MDNS      bool
	Visit     Visit // takes TLS connections to the gossip port; nil: they are refused
	Log       zerolog.Logger
}

// self is where an answer finds this board.
func (c Config) self() netip.AddrPort { return netip.AddrPortFrom(c.Address, uint16(c.Port)) }

func validate(c Config) error {
	switch {
	case c.Cluster == "" || len(c.Cluster) > memberlist.LabelMaxSize:
		return fmt.Errorf("gossip: the cluster name is %d bytes long, but must be 1 to %d", len(c.Cluster),
			memberlist.LabelMaxSize)
	case len(c.Secrets.Used.Key) != 32:
		return fmt.Errorf("internal error (a bug to report): gossip: the key is %d bytes long, but must be 32", len(c.Secrets.Used.Key))
	case !c.Address.IsValid() || c.Address.IsUnspecified():
		return errors.New("internal error (a bug to report): gossip: no address given to listen on")
	case c.Port < 1 || c.Port > 65535:
		return fmt.Errorf("gossip: port %d is outside the range 1 to 65535", c.Port)
	case c.KnownFile != "" && c.Write == nil:
		return errors.New("gossip: a file for known peers is configured, but no function to write it (this is a bug " +
			"in Muster, please report it)")
	case !isBoardID(c.Metadata.Board):
		return fmt.Errorf("gossip: board ID %q is not 16 hex digits", c.Metadata.Board)
	}
	return nil
}

// largeFleet is the largest fleet that gossips at memberlist's default rate. With much news it sends 2 MB a second in
// all. Larger ones have much news for minutes after a start. They gossip less often, so that they send half of that.
const largeFleet = 100

// slower is the factor on the periods of gossip: 1 up to largeFleet boards, and beyond that 1 for each 50.
func (c Config) slower() time.Duration {
	if c.Expected <= largeFleet {
		return 1
	}
	return time.Duration(1 + (c.Expected-1)/50)
}

// slowestProbes bounds the factor on the probes, and so the time until a dead board is noticed.
const slowestProbes = 4

// smallFleet is the number of boards below which metadata updates are spread without a pause.
const smallFleet = 10

// metadataPause is the least time between two updates of a board's metadata. In a large fleet all boards pass each one
// on. In a small one a pause would only make the next round of gossip carry outdated metadata.
func metadataPause(boards int) time.Duration {
	switch {
	case boards < smallFleet:
		return time.Millisecond // with 0 memberlist's UpdateNode would wait for the last repetition
	case boards < 20:
		return 2 * oneRound
	}
	return 500 * time.Millisecond
}

func (g *Gossip) memberlistConfig(self netip.AddrPort, t *transport) *memberlist.Config {
	m := memberlist.DefaultLANConfig()
	m.Name = g.view.name
	m.BindAddr, m.BindPort = self.Addr().String(), int(self.Port())
	m.AdvertiseAddr, m.AdvertisePort = m.BindAddr, m.BindPort
	m.Label = g.config.Cluster
	m.Keyring = g.ring
	m.TCPTimeout = streamTimeout * min(g.config.slower(), slowestProbes) // an exchange of all metadata grows too
	// For each message, a ping too, a table of 64 kB would be made, to shorten what
	// fits a packet. Those who compress are understood all the same.
	m.EnableCompression = false
	// With memberlist's default of 4, one board in 250 missed an objection when a third of all datagrams was lost.
	// memberlist multiplies it by the number of digits of the fleet's size, so a large fleet needs less.
	if m.RetransmitMult = 8; g.config.Expected > largeFleet {
		m.RetransmitMult = 6
	}
	m.GossipInterval *= g.config.slower()
	// memberlist stretches this interval only with the logarithm of the fleet's size, and each exchange carries the
	// metadata of all boards.
	m.PushPullInterval *= g.config.slower()
	// A suspect's refutation travels at the rate of gossip, and its time is counted in probes.
	probes := min(g.config.slower(), slowestProbes)
	m.ProbeInterval, m.ProbeTimeout = probes*m.ProbeInterval, probes*m.ProbeTimeout
	m.Transport = t
	m.Logger = g.bridge.logger()
	m.Delegate, m.Events, m.Conflict = delegate{g}, delegate{g}, delegate{g}
	m.Alive = delegate{g}
	m.Ping = delegate{g}
	return m
}

func (g *Gossip) joinerConfig(self netip.AddrPort) joinerConfig {
	return joinerConfig{
		self: self, seeds: g.config.Seeds, expected: g.config.Expected, log: g.config.Log,
		known: g.known.addresses, countBoards: g.view.countBoards,
		pending: func() []netip.AddrPort { return g.liveness.pending() },
		spent:   func() bool { return !g.liveness.budget.mayJoin() },
		lookup: func(ctx context.Context, host string) ([]netip.Addr, error) {
			return lookupHost(ctx, g.beacons.port, host)
		},
		join: func(at netip.AddrPort) error {
			err := g.liveness.join(at)
			if err != nil && refusal(err.Error()) != "" {
				g.rejections.add(at.Addr(), AnotherSecret)
			}
			if err != nil {
				// Perhaps because that board has another secret by now. Most are off, and say nothing.
				if _, err := g.beacons.ask(g.background.running, at); err != nil {
					g.log.Trace().Err(err).Msg("the mDNS query failed for a board that gossip could not reach " +
						"either. No action is needed")
				}
			}
			return err
		},
	}
}
