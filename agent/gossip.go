package agent

import (
	"context"
	"fmt"
	"slices"
	"time"

	"muster/agent/internal/supervisor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/discovery"
)

// knownPeersFile has the addresses at which boards were seen.
const knownPeersFile = "peers.json"

// startGossip joins gossip, but only once the board could also run a member: a founder without a certificate would
// block the fleet. A board whose disk takes no writes founds nothing, and gossips so that the others name the cause.
func (f *fleet) startGossip(ctx context.Context, b *board, child *supervisor.Etcd) {
	p := f.profile
	if f.peers.id == "" {
		if err := f.rereadHardware(b); err != nil && b.health.Writable() {
			f.peers.failed(err)
			return
		}
	}
	if err := f.certify(b); err != nil && b.health.Writable() {
		f.peers.failed(err)
		return
	}
	search := f.search()
	metadata, err := f.metadata(b, child)
	if err != nil {
		f.peers.failed(err)
		return
	}
	g, err := discovery.Start(ctx, discovery.Config{
		Cluster: p.Cluster, Secrets: search.Secrets, Metadata: metadata, Address: f.address.ip,
		Port:  p.Discovery.GossipPort,
		Seeds: search.Seeds, KnownFile: b.dir.Path(knownPeersFile), Write: b.dir.WriteFile, Expected: p.Boards,
		MDNS: search.MDNS, Visit: f.visit, Log: b.log,
	})
	if err != nil {
		f.peers.failed(err)
		return
	}
	b.noteFormerID(f.peers.id)
	f.peers.gossip, f.peers.id, f.peers.trouble = g, b.gossipID(), ""
	f.router.Connect(g)
	f.agree.share()
}

// search says how this board looks for the others.
func (f *fleet) search() discovery.Search {
	ways := f.profile.Discovery
	if f.peers.byFile {
		ways = widened(ways, f.file.Discovery)
	}
	seeds := make([]discovery.Seed, len(ways.Seeds))
	for i, seed := range ways.Seeds {
		seeds[i] = discovery.Seed{Host: seed.Host, Port: seed.Port}
	}
	return discovery.Search{Secrets: f.rotator.Gossip(), Seeds: seeds, MDNS: ways.MDNS}
}

// rereadHardware refreshes the identity before the board first gossips, because the network interface may appear after
// the agent starts.
func (f *fleet) rereadHardware(b *board) error {
	b.readHardware()
	next := b.record.On(b.hardware)
	if next.ID == b.record.ID && slices.Equal(next.Fingerprints, b.record.Fingerprints) {
		return nil
	}
	before := b.record.ID
	if err := b.dir.Keep(&b.record, next); err != nil {
		return fmt.Errorf("cannot save the identity of this board: %w", err)
	}
	if next.ID == before {
		return nil
	}
	b.log.Info().Str("board", next.ID).Str("before", before).
		Msg("a network interface appeared: the board ID is now derived from its MAC address instead of from the " +
			"machine-id. No action is needed")
	return f.agree.setLife(f.founder(b))
}

func (f *fleet) closeGossip(ctx context.Context) error {
	if f.peers.gossip == nil {
		return nil
	}
	g := f.peers.gossip
	f.peers.gossip = nil
	err := g.Close(ctx)
	f.router.Disconnect()
	return err
}

// metadata builds this board's gossip metadata.
func (f *fleet) metadata(b *board, child *supervisor.Etcd) (discovery.Metadata, error) {
	disk, plan := b.disk, ""
	disk.Memory, disk.Fixed, disk.Errors = b.storage.Memory, b.storage.Fixed, b.storage.Errors(time.Now())
	disk.Unwritable, disk.Hangs = b.health.Fault, b.health.Hangs
	if p := b.state.Plan; p != nil {
		plan = p.Digest()
	}
	text, err := bootstrap.EncodeMetadata(bootstrap.Metadata(b.state, bootstrap.Own{
		Self: bootstrap.Self{ID: b.gossipID(), Life: b.record.Life, Name: b.host, PeerURL: f.peerURL(),
			ClientURL: f.clientURL(), Memory: b.memory},
		Seq: b.record.Seq, Version: b.config.Version, Etcd: etcd.Minor(etcd.Version()),
		Want: b.want(f.profile), Disk: disk, Fits: b.matchesHardware(),
		Measures: measures(b.speed, b.state.TimingInputs.Own.Trip),
		Kept:     b.record.RaftTiming, Log: child.Applied(), Plan: plan, Was: formerID(b.was, b.state.Plan),
		Snapshot: f.backups.Newest(b.cluster()), Secret: f.secretFacts(child), Restore: f.restoreFileFacts(b),
		Rollout: f.rolloutMetadata, Nameplate: b.plate, Abrupt: b.abrupt, Crashing: b.crashWarning().ID != "",
	}), discovery.MaxMetadata)
	if err != nil {
		return discovery.Metadata{}, err
	}
	return discovery.ReadMetadata(text)
}
