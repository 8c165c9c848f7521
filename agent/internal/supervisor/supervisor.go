package supervisor

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// StopGrace is how long an ordered child may take: handing over leadership takes at most 2 s.
const StopGrace = 8 * time.Second

// Report is news of the child, for the loop.
type Report struct {
	spawned *etcd.Child
	Event   etcd.Event
	Exit    *etcd.Exit
	err     error // it could not be started at all
}

// childState is what the present child has told of itself. It ends with that child.
type childState struct {
	progress []bootstrap.Progress // what a leader's raft knows of the members
	mark     bootstrap.Mark       // how far it has applied its log
	shutOut  bool                 // access control lets the agent change nothing
}

// Etcd owns the etcd child of this board. Its fields belong to the loop;
// what happens beside the loop comes back through reports.
type Etcd struct {
	argv    []string
	log     zerolog.Logger
	Reports chan Report

	proc        bootstrap.ProcState
	config      etcd.Config // of the present or last child
	child       *etcd.Child
	prelaunched prelaunched
	ready       bool
	readyAt     time.Time
	stopping    bool // it was ordered to end
	reported    childState
	revoked     [sha256.Size]byte // the list of revoked certificates that the present child was last told of
	crashes     int
	lastExit    etcd.Exit // the last end without an order, while nothing ran well since
	endedAt     time.Time
	retryAt     time.Time

	Lock    *os.File // inherited by the child: see statedir.Dir.Lock
	Drain   func()   // moves this board's clients to other members, before the child ends in order
	cancel  context.CancelFunc
	workers sync.WaitGroup
}

func New(argv []string, log zerolog.Logger) *Etcd {
	return &Etcd{argv: argv, log: log, Reports: make(chan Report, 8), proc: bootstrap.ProcStopped,
		cancel: func() {}, Drain: func() {}}
}

// Prelaunch keeps a child launched for as long as a start is expected soon.
func (e *Etcd) Prelaunch(soon bool) {
	if soon && e.proc == bootstrap.ProcStopped {
		e.prelaunched.launch(e.argv, e.log, e.Lock)
	} else if child := e.prelaunched.take(); child != nil {
		e.workers.Go(child.Kill)
	}
}

// Start begins to start a child and returns. before, unless it is nil, is done first, beside the loop.
func (e *Etcd) Start(ctx context.Context, c etcd.Config, before func(context.Context)) {
	e.cancel()
	ctx, e.cancel = context.WithCancel(ctx)
	e.proc, e.config, e.ready, e.stopping = bootstrap.ProcStarting, c, false, false
	e.reported = childState{}
	child := e.prelaunched.take()
	e.workers.Go(func() {
		if before != nil {
			before(ctx)
		}
		err := context.Cause(ctx)
		switch {
		case child == nil && err == nil:
			child, err = etcd.Spawn(e.argv, c, e.log, e.Lock)
		case err == nil:
			err = child.Configure(c)
		case child != nil:
			child.Kill()
		}
		if err != nil {
			e.Reports <- Report{err: err}
			return
		}
		e.Reports <- Report{spawned: child}
		for event := range child.Events() {
			if event.Kind != etcd.EventStopped {
				e.Reports <- Report{Event: event}
			}
		}
		<-child.Done()
		exit := child.Exit()
		e.Reports <- Report{Exit: &exit}
	})
}

// Handle takes a report into the runner's state. started says that the IDs of a
// child are known for the first time, ended that it is gone.
func (e *Etcd) Handle(now time.Time, r Report) (started, ended bool) {
	switch {
	case r.spawned != nil:
		e.child = r.spawned
		if e.stopping {
			e.stopChild(true)
		}
	case e.stopping && (r.err != nil || r.Exit != nil):
		e.child, e.proc, e.ready, e.stopping, e.endedAt = nil, bootstrap.ProcStopped, false, false, now
		e.reported = childState{}
		return false, true
	case r.err != nil:
		e.crashed(now, etcd.Exit{Kind: etcd.ExitStartError, Code: -1, LastWords: r.err.Error()})
		return false, true
	case r.Exit != nil:
		e.child = nil
		if r.Exit.Kind == etcd.ExitOrdered {
			r.Exit.LastWords = "ended by a signal from outside"
		}
		e.crashed(now, *r.Exit)
		return false, true
	case r.Event.Kind == etcd.EventStarted:
		e.proc = bootstrap.ProcRunning
		return true, false
	case r.Event.Kind == etcd.EventReady:
		e.ready, e.readyAt, e.lastExit = true, now, etcd.Exit{}
		e.log.Info().Str("member_id", r.Event.MemberID).Str("cluster_id", r.Event.ClusterID).Msg("etcd is ready")
	case r.Event.Kind == etcd.EventProgress:
		e.reported.progress = r.Event.Progress
	case r.Event.Kind == etcd.EventMark:
		e.reported.mark = r.Event.Mark
	case r.Event.Kind == etcd.EventAccess:
		e.reported.shutOut = r.Event.ShutOut
	}
	return false, false
}

// crashed counts an end without an order and sets when to try again.
func (e *Etcd) crashed(now time.Time, exit etcd.Exit) {
	e.reported, e.endedAt = childState{}, now
	if exit.Fault() == bootstrap.FaultRemoved || exit.Fault() == bootstrap.FaultUnverified {
		// No crash: the server ended on purpose. It is not started again before the
		// others were asked.
		e.proc, e.lastExit, e.ready, e.retryAt = bootstrap.ProcStopped, exit, false, now
		e.log.Warn().Str("last_words", exit.LastWords).Msg("etcd ended by itself")
		return
	}
	served := time.Duration(0)
	if e.ready {
		served = now.Sub(e.readyAt)
	}
	lasting := exit.Fault() == bootstrap.FaultDiverged || exit.Fault() == bootstrap.FaultConflict ||
		exit.Kind == etcd.ExitForeignIDs
	var wait time.Duration
	e.crashes, wait = bootstrap.Backoff(e.crashes, served, lasting)
	// Jitter, so that boards that crash together do not start together for ever.
	wait += rand.N(wait / 4)
	e.proc, e.lastExit, e.ready, e.retryAt = bootstrap.ProcBackoff, exit, false, now.Add(wait)
	e.log.Warn().Str("exit", exit.Kind.String()).Str("last_words", exit.LastWords).Int("crashes", e.crashes).
		Dur("again_in_ms", wait).Msg("etcd ended by itself")
}

// Facts are what Decide sees of the child. A back-off that is over is a child
// that may be started.
func (e *Etcd) Facts(now time.Time) bootstrap.Etcd {
	f := bootstrap.Etcd{Proc: e.proc, Crashes: e.crashes, Ended: e.endedAt, RetryAt: e.retryAt}
	if e.Alive() {
		f.PeerURL = cmp.Or(e.config.ListenPeerURL, e.config.PeerURL)
	}
	if e.lastExit.Kind != etcd.ExitUnknown {
		f.LastWords = fmt.Sprintf("%s (%s)", e.lastExit.LastWords, e.lastExit.Kind)
		f.Fault = e.lastExit.Fault()
	}
	f.Progress = e.reported.progress
	f.ShutOut = e.reported.shutOut && e.proc == bootstrap.ProcRunning
	if f.Proc == bootstrap.ProcBackoff && !now.Before(e.retryAt) {
		f.Proc = bootstrap.ProcStopped
	}
	if f.Proc == bootstrap.ProcRunning && !e.ready {
		// etcd is ready only when its raft group has a leader (v3.7.3
		// server/etcdserver/server.go publishV3).
		f.Quorum = bootstrap.QuorumLost
	}
	return f
}

// CutRevoked has the child end the connections of revoked certificates, if their list has changed.
func (e *Etcd) CutRevoked(list [sha256.Size]byte) {
	if e.child != nil && e.revoked != list {
		e.revoked = list
		e.child.CutRevoked()
	}
}

// Stop orders the child to end, beside the loop; a report tells when it has.
// abrupt is without handing over leadership, where there is no way to anybody.
func (e *Etcd) Stop(abrupt bool) {
	if e.stopping || !e.Alive() {
		return
	}
	e.stopping = true
	if e.child == nil {
		// Its report is on the way.
		e.cancel()
		return
	}
	e.stopChild(abrupt)
}

func (e *Etcd) stopChild(abrupt bool) {
	child := e.child
	e.workers.Go(func() {
		if abrupt {
			child.Kill()
			return
		}
		e.Drain()
		ctx, cancel := context.WithTimeout(context.Background(), StopGrace)
		defer cancel()
		if err := child.Stop(ctx); err != nil {
			e.log.Warn().Err(err).Msg("etcd did not end in order")
		}
	})
}

// Reset lets go of what past children told: the data that it was about is gone.
func (e *Etcd) Reset() {
	e.proc, e.crashes, e.lastExit, e.endedAt = bootstrap.ProcStopped, 0, etcd.Exit{}, time.Time{}
}

// Shutdown ends the child in order, or kills it after childGrace, and waits for
// everything that start began.
func (e *Etcd) Shutdown() error {
	e.cancel()
	e.Prelaunch(false)
	var err error
	done := make(chan struct{})
	go func() { e.workers.Wait(); close(done) }()
	for {
		if e.child != nil {
			e.Drain()
			ctx, cancel := context.WithTimeout(context.Background(), StopGrace)
			err = e.child.Stop(ctx)
			cancel()
			e.child = nil
		}
		select {
		case <-done:
			return err
		case r := <-e.Reports:
			if r.spawned != nil {
				e.child = r.spawned
			}
		}
	}
}

// Alive reports whether a child is starting or running.
func (e *Etcd) Alive() bool { return e.proc == bootstrap.ProcStarting || e.Running() }

// Running reports whether the child has started its server.
func (e *Etcd) Running() bool { return e.proc == bootstrap.ProcRunning }

// Ready reports whether the child has joined a quorum and accepts clients.
func (e *Etcd) Ready() bool { return e.Running() && e.ready }

// Stopping reports whether the child was ordered to stop and has not exited yet.
func (e *Etcd) Stopping() bool { return e.stopping }

// Config returns the configuration of the present or last child.
func (e *Etcd) Config() etcd.Config { return e.config }

// Applied returns how far the present child has applied its log.
func (e *Etcd) Applied() bootstrap.Mark { return e.reported.mark }

// DelayRetry extends the back-off after a crash.
func (e *Etcd) DelayRetry(d time.Duration) { e.retryAt = e.retryAt.Add(d) }
