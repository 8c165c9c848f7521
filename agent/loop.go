package agent

import (
	"context"
	"time"

	"muster/agent/internal/api"
	"muster/bootstrap"
	"muster/systemd"
)

// Bounds of the loop's sleep when no event wakes it. Iterations cost more in large fleets, so those sleep longer.
const (
	idle    = time.Second
	maxIdle = 5 * time.Second
)

// loop observes, folds, decides and acts until the agent must restart or, after down is closed, may shut down.
func (a *Agent) loop(ctx context.Context, down <-chan struct{}) {
	beat := maxIdle
	if every, err := systemd.WatchdogEvery(); err == nil && every > 0 {
		beat = min(beat, every)
	}
	a.watch = loopWatch{server: a.server, after: stuckAfter, hangs: a.board.dir.Hangs,
		alive: func() { _ = a.board.notify.Alive() }} // best effort: systemd may be absent
	defer a.watch.stop()
	for {
		a.ensureFleet(ctx)
		a.clearSlot()
		now := time.Now()
		a.board.state = bootstrap.Fold(a.board.state, a.observe(now))
		for _, o := range a.requests.waiting() {
			a.handleRequest(o)
		}
		a.recoverByProfile(ctx)
		action := bootstrap.Decide(a.board.state)
		a.board.state = a.board.state.Note(action)
		role := bootstrap.Role(a.board.state)
		a.board.notifySystemd(action)
		a.reports.decided(action, role, a.board.state.Warnings)
		a.reports.roleChanged(role)
		a.stepRollout(ctx)
		if a.fleet != nil {
			a.fleet.operations.EndVoid(a.board.state)
			a.fleet.operations.Check(a.board.state.Self.ID, a.board.state.Self.Name, a.board.cluster())
		}
		a.watch.passed()
		a.publish(action)
		a.reports.logFleetEvents(a.server.Current())
		a.tellReturnedBoards()
		a.act(ctx, action)
		a.pollDatabaseSizes(ctx)
		a.seekByFile(ctx)
		if a.restart.due(now) {
			if !a.restart.over {
				a.board.log.Warn().Msg("timed out waiting for the other voters to be ready for this shutdown, " +
					"stopping the agent anyway. The cluster may have no quorum until this board is back")
			}
			return
		}
		sleep, rest := a.pause(action, min(beat, maxIdle), down == nil)
		if a.sleep(ctx, down, sleep, max(rest, debounceTime(time.Since(now), len(a.board.state.Peers))), rest > 0) {
			if a.restart.beginShutdown(time.Now(), a.board.config.Patience) {
				return
			}
			a.restart.request.PowersOff, down = powersOff(a.board.config.RunDir), nil
		}
	}
}

// sleep waits up to d for an event, and reports whether down was closed. Gossip changes count only after debounce.
// While a board rests, so do messages and readings of the cluster. A message is still answered at once.
//
// Some events are handled here, without passing Decide: an address change writes board.json and restarts gossip; a
// peer's message can make a founding promise or revoke a certificate; an operator's request can start a rotation of the
// secret or cancel a recovery. Reports of the child and results of background tasks are also recorded here.
func (a *Agent) sleep(ctx context.Context, down <-chan struct{}, d, debounce time.Duration, rests bool) bool {
	timer, debounced := time.NewTimer(d), time.NewTimer(debounce)
	defer timer.Stop()
	defer debounced.Stop()
	news, gossip := a.fleet.news(), (<-chan struct{})(nil)
	for heard := false; ; {
		select {
		case <-debounced.C:
			if gossip = news.gossip; !heard {
				continue
			}
		case <-down:
			return true
		case <-timer.C:
		case <-gossip:
		case <-news.quorum:
			if heard = true; rests && gossip == nil {
				continue
			}
		case <-a.ledger.Changed:
		case <-a.rollouts.Changed:
		case n := <-a.etcd.Reports:
			a.handleEtcdReport(n)
		case n, ok := <-news.addresses:
			if !ok {
				a.fleet.address.watched = nil
				break
			}
			a.fleet.handleAddress(ctx, &a.board, a.etcd, n)
		case out := <-a.changer.results:
			a.handleChangeResult(out)
		case out := <-a.pruner.results:
			a.pruner.done(out, a.board.log)
		case out := <-a.maintenance.results:
			a.handleMaintenanceResult(out)
		case o := <-a.server.Requests:
			a.handleRequest(o)
		case boards := <-a.server.RollCalls:
			boards <- a.fleet.livingBoards()
		case m := <-news.messages:
			a.handleMessage(m)
			for range len(news.messages) {
				select {
				case m := <-news.messages:
					a.handleMessage(m)
				default: // gossip drops the oldest messages when the queue is full
				}
			}
			if heard = true; rests && gossip == nil {
				continue
			}
		}
		return false
	}
}

// publish hands a view of the current state to the API server.
func (a *Agent) publish(act bootstrap.Action) {
	v := &api.View{Version: a.board.config.Version, Started: a.server.Started, Run: a.server.Run, State: a.board.state,
		Action: act, Speed: a.board.speed, WrittenPerDay: a.board.wear.shown(), Dir: a.board.dir.Path(""),
		Archive: a.board.dir.Archive(), Nameplate: a.board.plate, Power: a.power.latest.Load(),
		AfterCrash: a.board.run.Previous.Crashed(), GossipID: a.board.gossipID(), Leaving: a.leaving()}
	if a.rollout.Progress.State != "" {
		v.Rollout = new(a.rollout.Progress)
	}
	if f := a.fleet; f != nil {
		v.Profile, v.Backups, v.Issuer, v.Keys = f.profile, f.backups, &f.issuer, f.rotator.Keys()
		v.File, v.Auditor, v.Operations, v.Departures = f.file, f.auditor, f.operations, f.departures.Read()
		v.Peers = v.Departures.Listed(a.board.state, f.peers.list())
		v.Authority, v.Distress = f.certificates.authority, f.distressChannel(&a.board)
		v.Reading, v.Next, v.Expulsions = f.monitor.Read(), f.rotator.Next(), f.rotator.Expulsions()
		v.Target = f.monitor.Target()
		v.Node, v.Files, v.CertificateError = f.certificates.node(), f.certificates.files, f.certificates.trouble
		v.Gossip, v.Ports = f.peers.gossip, &f.ports
		v.Pinger = f.pinger
		v.DatabaseWatch, v.PostgreSQL = f.database, f.database.Verdict().Summary
		if f.page != nil {
			v.Page = api.PageAccess{URL: f.page.URL(a.board.state.Self.Address), LocalURL: f.page.URL("127.0.0.1"),
				Token: f.page.Token()}
		}
		if f.endpoint != nil && f.endpoint.Listening() {
			v.LocalEndpoint = f.endpoint.Address.String()
		}
	}
	a.server.Publish(v)
}
