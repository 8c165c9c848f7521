package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"muster/agent/internal/supervisor"
	"muster/agent/wholefile"
	"muster/discovery"
)

// startGossip makes this board seen, once it could also be a member: a founder
// without a certificate would hold up the fleet.
func (f *fleet) startGossip(ctx context.Context, s *self, r *supervisor.Runner) {
	p := f.profile
	if f.others.speaker == "" {
		if err := f.knowHardware(s); err != nil {
			f.others.troubled(err)
			return
		}
	}
	if err := f.certify(s); err != nil {
		f.others.troubled(err)
		return
	}
	seeds := make([]discovery.Seed, len(p.Discovery.Seeds))
	for i, seed := range p.Discovery.Seeds {
		seeds[i] = discovery.Seed{Host: seed.Host, Port: seed.Port}
	}
	badge, err := f.badge(s, r)
	if err != nil {
		f.others.troubled(err)
		return
	}
	g, err := discovery.Start(ctx, discovery.Config{
		Cluster: p.Cluster, Secrets: f.rotator.Gossip(), Badge: badge, Address: f.place.at,
		Port:  p.Discovery.GossipPort,
		Seeds: seeds, KnownFile: s.dir.Path("peers.json"), Write: wholefile.Write, Expected: p.Boards,
		MDNS: p.Discovery.MDNS, Log: s.log,
	})
	if err != nil {
		f.others.troubled(err)
		return
	}
	s.spoke(f.others.speaker)
	f.others.gossip, f.others.speaker, f.others.trouble = g, s.gossipID(), ""
	f.agree.share(g)
}

// knowHardware looks at the hardware once more before this board shows itself to
// the others: its network interface may have come later than its agent.
func (f *fleet) knowHardware(s *self) error {
	s.readHardware()
	next := s.board.On(s.hardware)
	if next.ID == s.board.ID && slices.Equal(next.Fingerprints, s.board.Fingerprints) {
		return nil
	}
	before := s.board.ID
	if err := s.dir.Keep(&s.board, next); err != nil {
		return fmt.Errorf("identity of this board: %w", err)
	}
	if next.ID == before {
		return nil
	}
	s.log.Info().Str("board", next.ID).Str("before", before).
		Msg("a network interface appeared: the board ID is now derived from it instead of from the machine-id")
	return f.agree.reborn(f.founder(s))
}

func (f *fleet) closeGossip(ctx context.Context) error {
	if f.others.gossip == nil {
		return nil
	}
	g := f.others.gossip
	f.others.gossip = nil
	err := g.Close(ctx)
	f.agree.sends.Wait()
	return err
}

// askAgain is how long an answer may take before a board is asked once more.
const askAgain = time.Second

// tell sends a message to another board beside the loop.
func (f *fleet) tell(board string, message any, what string) {
	b, err := json.Marshal(message)
	if err != nil {
		f.log.Error().Err(err).Str("type", what).Msg("encode a message to another board")
		return
	}
	f.agree.post(f.others.gossip, board, b, what)
}
