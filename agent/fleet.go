package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/applications"
	"muster/agent/endpoint"
	"muster/agent/internal/alert"
	"muster/agent/internal/backup"
	"muster/agent/internal/databasewatch"
	"muster/agent/internal/distress"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/monitor"
	"muster/agent/internal/peer"
	"muster/agent/internal/probe"
	"muster/agent/internal/resumable"
	"muster/agent/internal/rotation"
	"muster/agent/page"
	"muster/agent/placing"
	"muster/agent/snapshots"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/profiles"
)

// fleet holds the components that run once the board has a profile. A nil fleet has no events.
type fleet struct {
	profile         *profiles.Profile  // in force: file under the fleet's edition
	file            *profiles.Profile  // both with the current secret
	rolloutMetadata string             // for the gossip metadata
	settings        snapshots.Settings // for snapshots
	rotator         *rotation.Rotator
	etcdTrusts      string // the CAs that etcd was last started with; "" without TLS
	certificates    certificates
	router          *peer.Router
	agree           *agreement
	monitor         *monitor.Cluster
	endpoint        *endpoint.Proxy // nil: etcd.local_endpoint is off
	missing         bool            // a member with connected endpoint clients may be down
	page            *page.Server    // nil: page.listen is off
	visit           discovery.Visit // serves machines that are no boards
	ports           probe.Ports
	portReports     portReports // of other boards' ports
	admissions      portReports // of this board's own paths
	distress        distress.Caller
	backups         *backup.Service
	restoreFile     *backup.RestoreFile
	auditor         *lostwrites.Auditor
	ledger          *lostwrites.Ledger
	operations      *resumable.Tracker
	pinger          *alert.Pinger // nil: alert.ping is not set
	database        *databasewatch.Watch
	departures      departures
	issuer          applications.Issuer
	access          access

	address address
	peers   peers
	log     zerolog.Logger
	cancel  context.CancelFunc
	workers workers
}

// ensureFleet opens the fleet once there is a usable profile, and starts gossip once it can listen.
func (a *Agent) ensureFleet(ctx context.Context) {
	if now := time.Now(); a.profile.load(now) {
		f, err := a.openFleet(ctx, a.profile.profile)
		if err != nil {
			a.profile.refuse(now, err)
			return
		}
		a.fleet = f
		defer f.firstAddress(ctx, &a.board, a.etcd)
		a.board.log.Info().Str("cluster", f.profile.Cluster).Int("boards", f.profile.Boards).
			Int("voters", f.profile.Voters).Int("founding_quorum", f.profile.Quorum()).Msg("profile loaded")
	}
	f := a.fleet
	if f == nil {
		return
	}
	a.profile.watch(time.Now(), &a.board, f.file)
	if f.peers.gossip == nil && f.address.ip.IsValid() && time.Now().After(f.peers.retryAt) {
		f.startGossip(ctx, &a.board, a.etcd)
	}
	f.address.avoidPeers(f.peers.gossip)
}

func (a *Agent) openFleet(ctx context.Context, file *profiles.Profile) (*fleet, error) {
	p := a.rollouts.Profile(file)
	f := &fleet{rolloutMetadata: a.rollouts.EncodedMetadata(), router: &a.router, ledger: &a.ledger,
		peers: peers{log: a.board.log}, log: a.board.log}
	f.settings.Revision, f.settings.Keys, f.settings.Values = a.rollouts.Finished()
	secrets, err := rotation.Open(a.board.dir, p, f.router, rotationHost{f, &a.board}, a.board.log)
	if err != nil {
		return nil, err
	}
	if a.board.record.Fleet != nil && !secrets.SameFleet(*a.board.record.Fleet) {
		return nil, &placing.ForeignFleetError{Has: *a.board.record.Fleet, Wants: p.Fleet()}
	}
	p = secrets.Profile()
	f.file = file.With(p.Secret)
	if err := a.board.dropDamagedPlan(); err != nil {
		return nil, err
	}
	if err := a.board.newLifeWithoutRecord(); err != nil {
		return nil, err
	}
	authority, err := secrets.Authority()
	if err != nil {
		return nil, err
	}
	terms := founding.Terms{Cluster: p.Cluster, Generation: 1, Boards: p.Boards, Voters: p.Voters}
	agree, err := openAgreement(a.board.dir, f.router, terms,
		founding.Founder{Board: a.board.record.ID, Life: a.board.record.Life},
		func() error { return a.board.bindFleet(p) }, a.board.log)
	if err != nil {
		return nil, err
	}
	if err := a.board.takeAdopted(p, agree); err != nil {
		return nil, err
	}
	agree.givenUp = func(p *founding.Plan) bool { return a.board.record.GaveUp(p, agree.machine.Chosen()) }
	ctx, cancel := context.WithCancel(ctx)
	f.profile, f.rotator, f.certificates.authority, f.agree, f.cancel = p, secrets, authority, agree, cancel
	f.visit = a.server.Visitors()
	f.monitor = monitor.NewCluster(a.board.record.ID) // after takeAdopted, which may change the ID
	f.backups = backup.New(a.board.dir, a.board.offline(), a.board.log)
	f.restoreFile = backup.NewRestoreFile(a.board.dir, a.board.config.ConfigDir)
	f.auditor = lostwrites.NewAuditor(f.backups, f.ledger, a.board.dir, a.board.log)
	f.operations = resumable.New(f.ledger, a.board.dir.Path("orders"))
	f.openDepartures(a.board.dir)
	f.issuer.Open(a.board.dir.Path(), a.board.log)
	agree.shown, agree.tooOld = f.peers.showsPlan, f.peers.tooOld
	if err := f.address.watch(ctx, &a.board, p, f.search()); err != nil {
		cancel()
		return nil, err
	}
	f.workers.begin("reading the member list", func() { f.monitor.Run(ctx) })
	f.workers.begin("probing the members' ports", func() { f.ports.Run(ctx) })
	f.workers.begin("comparing the members' hashes", func() { f.monitor.Hashes.Run(ctx) })
	f.workers.begin("checking the archive for lost writes", func() { f.auditor.Run(ctx) })
	f.workers.begin("resuming interrupted operations", func() { a.server.ResumeLeft(ctx, f.operations, a.board.log) })
	f.workers.begin("taking snapshots", func() { f.backups.Run(ctx) })
	origin := f.origin(&a.board)
	f.workers.begin("reading the snapshot file next to the profile", func() {
		f.restoreFile.Run(ctx, f.backups, origin, p.Etcd.Quota)
	})
	if at := p.Etcd.LocalEndpoint; at.IsValid() && !a.board.config.memberIsLocalEndpoint(p) {
		f.endpoint = endpoint.New(at, a.slot, a.board.log)
		f.endpoint.OwnMemberDrains = p.Etcd.TLS
		a.etcd.Drain = f.endpoint.Leave
		f.workers.begin("the local endpoint", func() { f.endpoint.Run(ctx) })
	}
	if f.pinger = a.server.NewPinger(p, a.board.log); f.pinger != nil {
		f.workers.begin("pinging the monitoring service", func() { f.pinger.Run(ctx) })
	}
	f.database = a.server.NewDatabaseWatch(a.board.notify.Managed(), a.board.log)
	f.workers.begin("watching PostgreSQL", func() { f.database.Run(ctx) })
	if f.page = a.server.OpenPage(p, a.board.config.Address, a.board.log); f.page != nil {
		f.workers.begin("the dashboard", func() { f.page.Run(ctx) })
	}
	return f, nil
}

// reopen closes the fleet, so that the next iteration opens it under the new identity.
func (a *Agent) reopen() error {
	f := a.fleet
	a.fleet = nil
	a.profile.reset()
	if f == nil {
		return nil
	}
	if err := f.close(leaveTimeout); err != nil {
		return fmt.Errorf("cannot switch to the new board ID: %w", err)
	}
	return nil
}

// clearSlot closes the socket that systemd holds for a local endpoint that no longer exists. Clients would otherwise
// hang in its backlog.
func (a *Agent) clearSlot() {
	if a.fleet != nil && a.fleet.endpoint != nil {
		return // the endpoint owns the slot
	}
	if err := a.slot.Empty(); err != nil {
		a.board.log.Warn().Err(err).Msg("could not make systemd release the unused socket of the local endpoint. " +
			"Clients that still connect to it may hang, so point them at another etcd endpoint")
	}
}

const (
	// leaveTimeout bounds a graceful leave from gossip.
	leaveTimeout = 5 * time.Second
	// briefLeave is one round of gossip in a small fleet. An agent that restarts is back before it could be suspected.
	briefLeave = 210 * time.Millisecond
)

// close leaves gossip within the given time, stops the fleet's components and waits for them.
func (f *fleet) close(leave time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), leave)
	defer cancel()
	err := awaitShutdown(f.log, "gossip", leaveTimeout+shutdownTimeout, func() error { return f.closeGossip(ctx) })
	f.cancel()
	f.distress.Stop()
	if f.address.watched != nil {
		f.workers.begin("watching for address changes", func() {
			for range f.address.watched.News {
				// The watch closes its channel after the context ends.
			}
		})
	}
	for _, w := range f.workers {
		err = errors.Join(err, awaitShutdown(f.log, w.part, shutdownTimeout, func() error { <-w.done; return nil }))
	}
	return err
}

// founder returns this board's entry for a founding plan.
func (f *fleet) founder(b *board) founding.Founder {
	return founding.Founder{Board: b.record.ID, Life: b.record.Life, Name: b.host, PeerURL: f.peerURL()}
}

// activeProfile returns the profile; nil without a fleet.
func (f *fleet) activeProfile() *profiles.Profile {
	if f == nil {
		return nil
	}
	return f.profile
}

func (f *fleet) peerURL() string { return f.address.url(f.profile.Etcd.TLS, f.profile.Etcd.PeerPort) }

func (f *fleet) clientURL() string {
	return f.address.url(f.profile.Etcd.TLS, f.profile.Etcd.ClientPort)
}

// refreshMembers triggers an immediate read of the member list, because the cached one may be stale.
func (f *fleet) refreshMembers() {
	if f != nil {
		f.monitor.Refresh.Send()
	}
}

// news holds the fleet's channels that wake the loop. A channel is nil while its source does not run.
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
