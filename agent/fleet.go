package agent

import (
	"context"

	"github.com/rs/zerolog"

	"muster/agent/applications"
	"muster/agent/endpoint"
	"muster/agent/internal/backup"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/monitor"
	"muster/agent/internal/rotation"
	"muster/agent/page"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/profiles"
)

// fleet is what a board runs once it has a profile. A nil fleet has no events.
type fleet struct {
	profile      *profiles.Profile // with the secret in force
	rotator      *rotation.Rotator
	etcdTrusts   string // the authorities that the last etcd was started with; "" without TLS
	certificates certificates
	agree        *agreement
	monitor      *monitor.Cluster
	endpoint     *endpoint.Proxy // nil: etcd.local_endpoint is off
	missing      bool            // a member that clients of the endpoint are connected to may be gone
	page         *page.Server    // nil: page.listen is off
	ports        monitor.Ports
	backups      *backup.Service
	restoreFile  *backup.RestoreFile
	auditor      *lostwrites.Auditor
	ledger       *lostwrites.Ledger
	issuer       applications.Issuer
	shared       applications.Register // what boards that exchange state with this one are told

	address address
	peers   peers
	log     zerolog.Logger
	cancel  context.CancelFunc
	workers workers
}

// founder is this board as it would stand in a plan.
func (f *fleet) founder(s *board) founding.Founder {
	return founding.Founder{Board: s.record.ID, Life: s.record.Life, Name: s.host, PeerURL: f.peerURL()}
}

// inUse returns the profile; nil without a fleet.
func (f *fleet) inUse() *profiles.Profile {
	if f == nil {
		return nil
	}
	return f.profile
}

func (f *fleet) peerURL() string { return f.address.url(f.profile.Etcd.TLS, f.profile.Etcd.PeerPort) }
func (f *fleet) clientURL() string {
	return f.address.url(f.profile.Etcd.TLS, f.profile.Etcd.ClientPort)
}

// refreshMembers has the member list read at once: what it said before may be over.
func (f *fleet) refreshMembers() {
	if f != nil {
		f.monitor.Refresh.Send()
	}
}

// news is what may change a decision. A nil fleet has none, and one without gossip has none of other boards.
type news struct {
	gossip    <-chan struct{}
	messages  <-chan discovery.Message
	quorum    <-chan struct{}
	addresses <-chan discovery.AddressNews
}

func (f *fleet) news() (n news) {
	if f == nil {
		return n
	}
	if g := f.peers.gossip; g != nil {
		n.gossip, n.messages = g.Changed(), g.Messages()
	}
	if f.address.watched != nil {
		n.addresses = f.address.watched.News
	}
	n.quorum = f.monitor.Changed
	return n
}
