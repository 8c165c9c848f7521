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
func (r *Etcd) Prelaunch(soon bool) {
	if soon && r.proc == bootstrap.ProcStopped {
		r.prelaunched.launch(r.argv, r.log, r.Lock)
	} else if child := r.prelaunched.take(); child != nil {
		r.workers.Go(child.Kill)
	}
}

// Start begins to start a child and returns. before, unless it is nil, is done first, beside the loop.
func (r *Etcd) Start(ctx context.Context, c etcd.Config, before func(context.Context)) {
	r.cancel()
	ctx, r.cancel = context.WithCancel(ctx)
	r.proc, r.config, r.ready, r.stopping = bootstrap.ProcStarting, c, false, false
	r.reported = childState{}
	child := r.prelaunched.take()
	r.workers.Go(func() {
		if before != nil {
			before(ctx)
		}
		err := context.Cause(ctx)
		switch {
		case child == nil && err == nil:
			child, err = etcd.Spawn(r.argv, c, r.log, r.Lock)
		case err == nil:
			err = child.Configure(c)
		case child != nil:
			child.Kill()
		}
		if err != nil {
			r.Reports <- Report{err: err}
			return
		}
		r.Reports <- Report{spawned: child}
		for e := range child.Events() {
			if e.Kind != etcd.EventStopped {
				r.Reports <- Report{Event: e}
			}
		}
		<-child.Done()
		exit := child.Exit()
		r.Reports <- Report{Exit: &exit}
	})
}

// Handle takes a report into the runner's state. started says that the IDs of a
// child are known for the first time, ended that it is gone.
func (r *Etcd) Handle(now time.Time, n Report) (started, ended bool) {
	switch {
	case n.spawned != nil:
		r.child = n.spawned
		if r.stopping {
			r.stopChild(true)
		}
	case r.stopping && (n.err != nil || n.Exit != nil):
		r.child, r.proc, r.ready, r.stopping, r.endedAt = nil, bootstrap.ProcStopped, false, false, now
		r.reported = childState{}
		return false, true
	case n.err != nil:
		r.crashed(now, etcd.Exit{Kind: etcd.ExitStartError, Code: -1, LastWords: n.err.Error()})
		return false, true
	case n.Exit != nil:
		r.child = nil
		if n.Exit.Kind == etcd.ExitOrdered {
			n.Exit.LastWords = "ended by a signal from outside"
		}
		r.crashed(now, *n.Exit)
		return false, true
	case n.Event.Kind == etcd.EventStarted:
		r.proc = bootstrap.ProcRunning
		return true, false
	case n.Event.Kind == etcd.EventReady:
		r.ready, r.readyAt, r.lastExit = true, now, etcd.Exit{}
		r.log.Info().Str("member_id", n.Event.MemberID).Str("cluster_id", n.Event.ClusterID).Msg("etcd is ready")
	case n.Event.Kind == etcd.EventProgress:
		r.reported.progress = n.Event.Progress
	case n.Event.Kind == etcd.EventMark:
		r.reported.mark = n.Event.Mark
	case n.Event.Kind == etcd.EventAccess:
		r.reported.shutOut = n.Event.ShutOut
	}
	return false, false
}

// crashed counts an end without an order and sets when to try again.
func (r *Etcd) crashed(now time.Time, e etcd.Exit) {
	r.reported, r.endedAt = childState{}, now
	if e.Fault() == bootstrap.FaultRemoved || e.Fault() == bootstrap.FaultUnverified {
		// No crash: the server ended on purpose. It is not started again before the
		// others were asked.
		r.proc, r.lastExit, r.ready, r.retryAt = bootstrap.ProcStopped, e, false, now
		r.log.Warn().Str("last_words", e.LastWords).Msg("etcd ended by itself")
		return
	}
	served := time.Duration(0)
	if r.ready {
		served = now.Sub(r.readyAt)
	}
	lasting := e.Fault() == bootstrap.FaultDiverged || e.Fault() == bootstrap.FaultConflict ||
		e.Kind == etcd.ExitForeignIDs
	var wait time.Duration
	r.crashes, wait = bootstrap.Backoff(r.crashes, served, lasting)
	// Jitter, so that boards that crash together do not start together for ever.
	wait += rand.N(wait / 4)
	r.proc, r.lastExit, r.ready, r.retryAt = bootstrap.ProcBackoff, e, false, now.Add(wait)
	r.log.Warn().Str("exit", e.Kind.String()).Str("last_words", e.LastWords).Int("crashes", r.crashes).
		Dur("again_in_ms", wait).Msg("etcd ended by itself")
}

// Facts are what Decide sees of the child. A back-off that is over is a child
// that may be started.
func (r *Etcd) Facts(now time.Time) bootstrap.Etcd {
	f := bootstrap.Etcd{Proc: r.proc, Crashes: r.crashes, Ended: r.endedAt, RetryAt: r.retryAt}
	if r.Alive() {
		f.PeerURL = cmp.Or(r.config.ListenPeerURL, r.config.PeerURL)
	}
	if r.lastExit.Kind != etcd.ExitUnknown {
		f.LastWords = fmt.Sprintf("%s (%s)", r.lastExit.LastWords, r.lastExit.Kind)
		f.Fault = r.lastExit.Fault()
	}
	f.Progress = r.reported.progress
	f.ShutOut = r.reported.shutOut && r.proc == bootstrap.ProcRunning
	if f.Proc == bootstrap.ProcBackoff && !now.Before(r.retryAt) {
		f.Proc = bootstrap.ProcStopped
	}
	if f.Proc == bootstrap.ProcRunning && !r.ready {
		// etcd is ready only when its raft group has a leader (v3.7.3
		// server/etcdserver/server.go publishV3).
		f.Quorum = bootstrap.QuorumLost
	}
	return f
}

// CutRevoked has the child end the connections of revoked certificates, if their list has changed.
func (r *Etcd) CutRevoked(list [sha256.Size]byte) {
	if r.child != nil && r.revoked != list {
		r.revoked = list
		r.child.CutRevoked()
	}
}

// Stop orders the child to end, beside the loop; a report tells when it has.
// abrupt is without handing over leadership, where there is no way to anybody.
func (r *Etcd) Stop(abrupt bool) {
	if r.stopping || !r.Alive() {
		return
	}
	r.stopping = true
	if r.child == nil {
		// Its report is on the way.
		r.cancel()
		return
	}
	r.stopChild(abrupt)
}

func (r *Etcd) stopChild(abrupt bool) {
	child := r.child
	r.workers.Go(func() {
		if abrupt {
			child.Kill()
			return
		}
		r.Drain()
		ctx, cancel := context.WithTimeout(context.Background(), StopGrace)
		defer cancel()
		if err := child.Stop(ctx); err != nil {
			r.log.Warn().Err(err).Msg("etcd did not end in order")
		}
	})
}

// Reset lets go of what past children told: the data that it was about is gone.
func (r *Etcd) Reset() {
	r.proc, r.crashes, r.lastExit, r.endedAt = bootstrap.ProcStopped, 0, etcd.Exit{}, time.Time{}
}

// Shutdown ends the child in order, or kills it after childGrace, and waits for
// everything that start began.
func (r *Etcd) Shutdown() error {
	r.cancel()
	r.Prelaunch(false)
	var err error
	done := make(chan struct{})
	go func() { r.workers.Wait(); close(done) }()
	for {
		if r.child != nil {
			r.Drain()
			ctx, cancel := context.WithTimeout(context.Background(), StopGrace)
			err = r.child.Stop(ctx)
			cancel()
			r.child = nil
		}
		select {
		case <-done:
			return err
		case n := <-r.Reports:
			if n.spawned != nil {
				r.child = n.spawned
			}
		}
	}
}

// Alive reports whether a child is starting or running.
func (r *Etcd) Alive() bool { return r.proc == bootstrap.ProcStarting || r.Running() }

// Running reports whether the child has started its server.
func (r *Etcd) Running() bool { return r.proc == bootstrap.ProcRunning }

// Ready reports whether the child has joined a quorum and accepts clients.
func (r *Etcd) Ready() bool { return r.Running() && r.ready }

// Stopping reports whether the child was ordered to stop and has not exited yet.
func (r *Etcd) Stopping() bool { return r.stopping }

// Config returns the configuration of the present or last child.
func (r *Etcd) Config() etcd.Config { return r.config }

// Applied returns how far the present child has applied its log.
func (r *Etcd) Applied() bootstrap.Mark { return r.reported.mark }

// DelayRetry extends the back-off after a crash.
func (r *Etcd) DelayRetry(d time.Duration) { r.retryAt = r.retryAt.Add(d) }
