package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"muster/agent/internal/supervisor"
	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/discovery"
)

// startGossip makes this board seen, once it could also be a member: a founder
// without a certificate would hold up the fleet.
func (f *fleet) startGossip(ctx context.Context, s *board, r *supervisor.Etcd) {
	p := f.profile
	if f.peers.id == "" {
		if err := f.knowHardware(s); err != nil {
			f.peers.failed(err)
			return
		}
	}
	if err := f.certify(s); err != nil {
		f.peers.failed(err)
		return
	}
	seeds := make([]discovery.Seed, len(p.Discovery.Seeds))
	for i, seed := range p.Discovery.Seeds {
		seeds[i] = discovery.Seed{Host: seed.Host, Port: seed.Port}
	}
	badge, err := f.badge(s, r)
	if err != nil {
		f.peers.failed(err)
		return
	}
	g, err := discovery.Start(ctx, discovery.Config{
		Cluster: p.Cluster, Secrets: f.rotator.Gossip(), Badge: badge, Address: f.address.ip,
		Port:  p.Discovery.GossipPort,
		Seeds: seeds, KnownFile: s.dir.Path("peers.json"), Write: wholefile.Write, Expected: p.Boards,
		MDNS: p.Discovery.MDNS, Log: s.log,
	})
	if err != nil {
		f.peers.failed(err)
		return
	}
	s.noteFormerID(f.peers.id)
	f.peers.gossip, f.peers.id, f.peers.trouble = g, s.gossipID(), ""
	f.agree.share(g)
}

// knowHardware looks at the hardware once more before this board shows itself to
// the others: its network interface may have come later than its agent.
func (f *fleet) knowHardware(s *board) error {
	s.readHardware()
	next := s.record.On(s.hardware)
	if next.ID == s.record.ID && slices.Equal(next.Fingerprints, s.record.Fingerprints) {
		return nil
	}
	before := s.record.ID
	if err := s.dir.Keep(&s.record, next); err != nil {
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
	if f.peers.gossip == nil {
		return nil
	}
	g := f.peers.gossip
	f.peers.gossip = nil
	err := g.Close(ctx)
	f.agree.sends.Wait()
	return err
}

// badge is what this board tells about itself.
func (f *fleet) badge(s *board, r *supervisor.Etcd) (discovery.Badge, error) {
	disk, plan := s.disk, ""
	disk.Memory, disk.Fixed, disk.Errors = s.storage.Memory, s.storage.Fixed, s.storage.Errors(time.Now())
	if p := s.state.Plan; p != nil {
		plan = p.Digest()
	}
	text, err := bootstrap.EncodeBadge(bootstrap.Badge(s.state, bootstrap.Own{
		Self: bootstrap.Self{ID: s.gossipID(), Life: s.record.Life, Name: s.host, PeerURL: f.peerURL(),
			ClientURL: f.clientURL()},
		Seq: s.record.Seq, Version: s.config.Version, Etcd: etcd.Minor(etcd.Version()),
		Want: s.want(f.profile), Disk: disk, Fits: s.fits(), Measures: measures(s.speed, s.state.Pacing.Own.Trip),
		Kept: s.record.Pace, Log: r.Applied(), Plan: plan, Was: formerID(s.was, s.state.Plan),
		Snapshot: f.backups.Newest(s.cluster()), Secret: f.secretFacts(r), Restore: f.lookAtRestoreFile(s),
	}), discovery.MaxBadge)
	if err != nil {
		return discovery.Badge{}, err
	}
	return discovery.ReadBadge(text)
}

// send sends a message to another board beside the loop.
func (f *fleet) send(board string, message any, what string) {
	b, err := json.Marshal(message)
	if err != nil {
		f.log.Error().Err(err).Str("type", what).Msg("encode a message to another board")
		return
	}
	f.agree.post(f.peers.gossip, board, b, what)
}
