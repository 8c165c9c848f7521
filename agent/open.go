package agent

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"muster/agent/endpoint"
	"muster/agent/internal/backup"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/monitor"
	"muster/agent/internal/rotation"
	"muster/agent/placing"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/profiles"
)

// follow brings the fleet up as soon as there is a usable profile, and gossip
// as soon as it can listen.
func (a *Agent) follow(ctx context.Context) {
	if now := time.Now(); a.profile.load(now) {
		f, err := a.openFleet(ctx, a.profile.profile)
		if err != nil {
			a.profile.refuse(now, err)
			return
		}
		a.fleet = f
		defer f.firstAddress(ctx, &a.self, a.runner)
		a.self.log.Info().Str("cluster", f.profile.Cluster).Int("boards", f.profile.Boards).
			Int("voters", f.profile.Voters).Int("founding_quorum", f.profile.Quorum()).Msg("profile taken")
	}
	f := a.fleet
	if f == nil {
		return
	}
	a.profile.watch(time.Now(), &a.self, f.profile)
	if f.others.gossip == nil && f.place.at.IsValid() && time.Now().After(f.others.retryAt) {
		f.startGossip(ctx, &a.self, a.runner)
	}
	f.place.keepClear(f.others.gossip)
}

func (a *Agent) openFleet(ctx context.Context, p *profiles.Profile) (*fleet, error) {
	f := &fleet{ledger: &a.ledger, watch: monitor.NewWatch(a.self.board.ID), others: others{log: a.self.log}, log: a.self.log}
	secrets, err := rotation.OpenRotator(a.self.dir, p, rotationHost{f, &a.self}, a.self.log)
	if err != nil {
		return nil, err
	}
	if a.self.board.Fleet != nil && !secrets.SameFleet(*a.self.board.Fleet) {
		return nil, &placing.ForeignFleetError{Has: *a.self.board.Fleet, Wants: p.Fleet()}
	}
	p = secrets.Profile()
	if err := a.self.dropDamagedPlan(); err != nil {
		return nil, err
	}
	if err := a.self.newLifeWithoutRecord(); err != nil {
		return nil, err
	}
	authority, err := secrets.Authority()
	if err != nil {
		return nil, err
	}
	terms := founding.Terms{Cluster: p.Cluster, Generation: 1, Boards: p.Boards, Voters: p.Voters}
	agree, err := openAgreement(a.self.dir, terms, founding.Founder{Board: a.self.board.ID, Life: a.self.board.Life},
		func() error { return a.self.bindFleet(p) }, a.self.log)
	if err != nil {
		return nil, err
	}
	if err := a.self.takeGiven(p, agree); err != nil {
		return nil, err
	}
	agree.givenUp = func(p *founding.Plan) bool { return a.self.board.GaveUp(p, agree.machine.Chosen()) }
	ctx, cancel := context.WithCancel(ctx)
	f.profile, f.rotator, f.certificates.authority, f.agree, f.cancel = p, secrets, authority, agree, cancel
	f.keeper = backup.NewKeeper(a.self.dir, a.self.apart(), a.self.log)
	f.restoreFile = backup.NewRestoreFile(a.self.dir, a.self.config.ConfigDir)
	f.auditor = lostwrites.NewAuditor(f.keeper, f.ledger)
	f.issuer.Open(a.self.dir.Path(), a.self.log)
	agree.shown = f.others.showsPlan
	selector := discovery.Selector{Fixed: a.self.config.Address, CIDR: p.Network.CIDR, Interface: p.Network.Interface}
	if a.self.config.Interface != "" {
		selector.CIDR, selector.Interface = netip.Prefix{}, a.self.config.Interface
	}
	if f.place.watched, err = discovery.WatchAddress(ctx, selector, a.self.board.Address, a.self.log); err != nil {
		cancel()
		return nil, err
	}
	f.workers.begin("reading the member list", func() { f.watch.Run(ctx) })
	f.workers.begin("reaching the members' ports", func() { f.reach.Run(ctx) })
	f.workers.begin("auditing the archive", func() { f.auditor.Run(ctx) })
	f.workers.begin("keeping snapshots", func() { f.keeper.Run(ctx) })
	f.workers.begin("reading the snapshot beside the profile", func() { f.restoreFile.Run(ctx, f.keeper, p.Cluster) })
	if at := p.Etcd.LocalEndpoint; at.IsValid() && at != netip.AddrPortFrom(a.self.config.Address,
		uint16(p.Etcd.ClientPort)) {
		// A board in a lab may be at the very address; its own member answers there then.
		f.endpoint = endpoint.New(at, a.slot, a.self.log)
		a.runner.Leave = f.endpoint.Leave
		f.workers.begin("the local endpoint", func() { f.endpoint.Run(ctx) })
	}
	if f.page = a.server.OpenPage(p, a.self.config.Address, a.self.log); f.page != nil {
		f.workers.begin("the board's page", func() { f.page.Run(ctx) })
	}
	return f, nil
}

// reopen closes the fleet and opens it again under the present identity.
func (a *Agent) reopen() error {
	f := a.fleet
	a.fleet = nil
	a.profile.again()
	if f == nil {
		return nil
	}
	if err := f.close(); err != nil {
		return fmt.Errorf("take the new identity: %w", err)
	}
	return nil
}

// goodbye is how long gossip may take to leave in order.
const goodbye = 5 * time.Second

// close ends the fleet and waits for all that it runs.
func (f *fleet) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), goodbye)
	defer cancel()
	err := within(f.log, "gossip", goodbye+endLimit, func() error { return f.closeGossip(ctx) })
	f.cancel()
	if f.place.watched != nil {
		f.workers.begin("the watch of addresses", func() {
			for range f.place.watched.News {
				// It ends with the context; its channel says when.
			}
		})
	}
	for _, w := range f.workers {
		err = errors.Join(err, within(f.log, w.part, endLimit, func() error { <-w.done; return nil }))
	}
	return err
}

// clearSlot closes the socket of a local endpoint that there is no more: clients would wait in it for ever.
func (a *Agent) clearSlot() {
	if a.fleet != nil && a.fleet.endpoint != nil {
		return // it has the slot now
	}
	if err := a.slot.Empty(); err != nil {
		a.self.log.Warn().Err(err).Msg("systemd still keeps the socket of the local endpoint")
	}
}
