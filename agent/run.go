package agent

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"time"

	"muster/agent/control"
	"muster/agent/events"
	"muster/agent/internal/api"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/peer"
	"muster/agent/internal/rollouts"
	"muster/agent/internal/supervisor"
	"muster/agent/logs"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/systemd"
)

// Run runs the daemon until ctx ends, then shuts down gracefully within Patience plus a few seconds. It returns
// ErrRestart if a restart was requested, ErrSecondAgent if the state directory is in use, ErrNoIdentity, or the error
// of placing.FromFile if the profile cannot be installed. Other errors at startup are fatal ones, such as a state
// directory without permissions or a control socket that cannot be created. A disk that takes no writes is none of
// them: the agent then gossips and answers, and returns ErrRestart when the disk is mended.
func Run(ctx context.Context, c Config) error {
	if c.RecentLog == nil {
		return run(ctx, c, nil)
	}
	store, err := logs.Open(c.RunDir, c.StateDir, c.RecentLog)
	if err != nil && !errors.Is(err, syscall.EWOULDBLOCK) { // a second agent gets its own error
		c.Log.Warn().Err(err).Msg("cannot write the log to the run directory, so it will be lost when the agent " +
			"restarts. Check the permissions and the free space of that directory")
	}
	if err = run(ctx, c, store); errors.Is(err, ErrRestart) {
		store.Close(nil)
	} else {
		store.Close(err)
	}
	return err
}

func run(ctx context.Context, c Config, store *logs.Store) error {
	dir, err := statedir.OpenWatched(c.StateDir)
	if err != nil {
		return err
	}
	defer dir.Close()
	newer := dir.CheckFormats()
	if c.Profile != "" && newer == nil {
		place := placing.FromFile
		if c.Instead {
			place = placing.Instead
		}
		if _, err := place(c.ConfigDir, c.StateDir, c.Profile); err != nil {
			return err
		}
	}
	a, unusable := newAgent(c, dir)
	if unusable != nil && !needsSafeMode(unusable) {
		return unusable
	}
	a.server.UseLog(store)
	down := ctx.Done()
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	sockets, err := api.Listen(c.RunDir)
	if err != nil {
		return err
	}
	if newer == nil {
		a.openEventLog()
	}
	a.recordStart()
	var serving sync.WaitGroup
	serving.Go(func() { sockets.Serve(ctx, a.server, c.RunDir, a.board.log) })
	defer serving.Wait()
	defer cancel()
	if unusable != nil {
		err = a.runSafeMode(down, unusable)
		a.recordEnd()
		return err
	}
	run := a.board.run
	serving.Go(func() { run.WatchMemory(ctx) })
	serving.Go(func() { a.power.run(ctx, "/", dir, c.Log) })
	a.joinHere()
	a.loop(ctx, down)
	if !a.restart.request.Down {
		control.AnnounceRestart(c.RunDir)
	}
	err = a.shutdown()
	a.recordEnd()
	if !a.restart.request.Down {
		if err != nil {
			// An unclean shutdown must not prevent the restart.
			a.board.log.Error().Err(err).Msg("the agent did not stop cleanly, but restarts anyway. No action is " +
				"needed unless this repeats")
		}
		err = ErrRestart
	}
	return err
}

// newAgent loads the board's identity and local state. If needsSafeMode is true of the error, the returned agent is
// usable only for runSafeMode.
func newAgent(c Config, dir *statedir.Dir) (*Agent, error) {
	a := &Agent{board: board{config: c, log: c.Log, dir: dir, host: c.Name}, router: peer.Router{Log: c.Log},
		reports: reporter{log: c.Log}, changer: memberChanger{task: newTask()}, pruner: pruner{task: newTask()},
		witness: witness{asked: map[string]time.Time{}}, slot: systemd.OpenSlot("local_endpoint")}
	if _, err := a.board.readHost(); err != nil {
		return nil, err
	}
	a.server = api.NewServer(&a.router)
	a.server.Started, a.server.Run = time.Now(), randomHex(4)
	a.server.Host = api.Host{Boot: systemd.BootID(), RunDir: c.RunDir, Service: systemd.IsService()}
	a.board.wear = wear{since: a.server.Started, before: etcd.Written()}
	a.maintenance = newMaintenance()
	a.board.readHardware()
	if a.board.hardware.BoardID() == "" {
		return nil, ErrNoIdentity
	}
	if err := dir.CheckFormats(); err != nil {
		return a, err
	}
	var drawn bool
	var err error
	untouched := dir.FoundUntouched(c.RunDir)
	if a.board.record, drawn, err = dir.Board(a.board.hardware); err != nil && !(drawn && dir.Bar(err)) {
		return a, fmt.Errorf("cannot load the identity of this board: %w", err)
	}
	if drawn || untouched {
		a.board.watched = a.board.record.Life
	}
	next := a.board.record
	next.Seq++
	if c.Profile != "" && !c.Restarted && a.board.record.Intent.Do == bootstrap.IntentLeft {
		// The owner is rejoining the board. A plain start, as after an upgrade, must not do that.
		next.Intent = bootstrap.Intent{}
	}
	if err := dir.Keep(&a.board.record, next); dir.Bar(err) {
		a.board.record.Seq = next.Seq
	} else if err != nil {
		return nil, fmt.Errorf("cannot save the identity of this board: %w", err)
	}
	a.board.health = dir.Health(time.Now(), false)
	if a.board.record.Archiving == nil && a.board.health.Writable() {
		if err := a.recovery.drop(a.board.dir); err != nil {
			a.board.log.Warn().Err(err).Msg("could not remove the data left by an unfinished recovery, will retry " +
				"when the agent next starts")
		}
	}
	a.board.patience = rand.N(time.Second)
	a.restart.lock.Unknown = true
	a.etcd = supervisor.New(c.Child, a.board.etcdLog())
	a.etcd.Lock = dir.Lock()
	if a.witness.MemberHosts, err = dir.MemberHosts(); err != nil {
		// Not fatal: live peers supply the same facts.
		a.board.log.Warn().Err(err).Msg("could not read owners.json (which board runs which etcd member), will fetch " +
			"its contents from the other boards. No action is needed")
	}
	if a.witness.roster, err = dir.Roster(); err != nil {
		a.board.log.Warn().Err(err).Msg("could not read members.json (the saved member list), will rewrite it once a " +
			"quorum is reachable. No action is needed")
	}
	a.ledger.Open(&a.router, lostwrites.Record, dir.Ledger, dir.KeepLedger)
	a.rollouts = rollouts.Open(rollouts.Config{Dir: dir, RunDir: c.RunDir, Log: a.board.log, Version: c.Version,
		Router: &a.router, Run: a.server.Run, Boot: systemd.BootID(), Started: a.server.Started})
	a.server.Rollouts = a.rollouts
	a.route()
	a.board.storage = dir.Storage(a.board.log)
	a.board.measure()
	a.profile = profileFile{path: placing.ProfilePath(c.ConfigDir), state: c.StateDir}
	a.board.inspect()
	a.board.was = dir.Archive().FormerIDs(a.board.hardware, a.board.record.ID)
	a.board.log.Info().Str("board", a.board.record.ID).Str("name", a.board.host).Str("version", c.Version).
		Msg("agent started")
	return a, nil
}

// openEventLog opens the event log, which includes the events of earlier runs.
func (a *Agent) openEventLog() {
	log, err := events.Open(a.board.dir.Path("events.jsonl"), a.server.Run)
	if err != nil {
		a.board.log.Warn().Err(err).Msg("could not open the event log, so events will not be recorded until the " +
			"agent restarts. etcd is not affected. Check this board's disk")
		return
	}
	past := log.After(0)
	a.reports.events, a.server.EventLog, a.reports.fleetEvents = log, log, resumeFleetEvents(past)
	a.board.abrupt = len(past) > 0 && !slices.ContainsFunc(past, func(e control.Event) bool {
		return e.Run == past[len(past)-1].Run && e.Kind == "agent" && e.Name == "ended"
	})
	if a.rollouts != nil {
		a.rollouts.Record = log.Add
	}
	if a.etcd != nil {
		a.etcd.Panicked = func(exit etcd.Exit) { recordPanic(log, exit) }
	}
}

// shutdown stops all components. etcd stops before gossip, so that peers see this board until its member has given up
// leadership and exited.
func (a *Agent) shutdown() error {
	stopping := a.board.notify.Stopping()
	if a.fleet != nil {
		a.fleet.operations.Close()
	}
	// Cancel this first: a release of the restart lock that is in flight would let peers restart while etcd stops here.
	changed := awaitShutdown(a.board.log, "a pending change to the cluster", shutdownTimeout, a.changer.end)
	// An etcd that survives SIGKILL still holds the state directory's lock, so the next agent waits for it.
	stopped := awaitShutdown(a.board.log, "etcd", supervisor.StopGrace+shutdownTimeout, a.etcd.Shutdown)
	pruned := awaitShutdown(a.board.log, "pruning the archive", shutdownTimeout, a.pruner.end)
	tidied := awaitShutdown(a.board.log, "freeing space in the database", shutdownTimeout, a.maintenance.end)
	rolled := awaitShutdown(a.board.log, "a request for the rollout lock", shutdownTimeout, a.rollouts.Close)
	var closed error
	if a.fleet != nil {
		leave := briefLeave
		if a.restart.request.Down {
			leave = leaveTimeout
		}
		closed = a.fleet.close(leave)
	}
	if a.board.watched == a.board.record.Life && a.board.pendingSkip != a.board.record.Life {
		if err := a.board.dir.LeaveUntouched(a.board.config.RunDir); err != nil {
			a.board.log.Warn().Err(err).
				Msg("could not record a clean shutdown. No action is needed: at its next start, the agent checks " +
					"with the other boards that its etcd data is not outdated")
		}
	}
	a.board.log.Info().Msg("agent ended")
	a.reports.events.Add(control.Event{Kind: "agent", Name: "ended", Text: "agent stopped cleanly"})
	flushed := awaitShutdown(a.board.log, "writing events", shutdownTimeout, a.reports.events.Close)
	return errors.Join(stopping, changed, stopped, pruned, tidied, rolled, closed, flushed)
}
