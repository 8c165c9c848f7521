package agent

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

// childGrace is how long an ordered child may take: handing over leadership takes at most 2 s.
const childGrace = 8 * time.Second

// childReport is news of the child, for the loop.
type childReport struct {
	spawned *etcd.Child
	event   etcd.Event
	exit    *etcd.Exit
	err     error // it could not be started at all
}

// told is what the present child has told of itself. It ends with that child.
type told struct {
	progress []bootstrap.Progress // what a leader's raft knows of the members
	mark     bootstrap.Mark       // how far it has applied its log
	shutOut  bool                 // access control lets the agent change nothing
}

// runner owns the etcd child of this board. Its fields belong to the loop;
// what happens beside the loop comes back through reports.
type runner struct {
	argv    []string
	log     zerolog.Logger
	reports chan childReport

	proc    bootstrap.ProcState
	config  etcd.Config // of the present or last child
	child   *etcd.Child
	spare   spare
	ready   bool
	readyAt time.Time
	ending  bool // it was ordered to end
	told    told
	refuses [sha256.Size]byte // the list of revoked certificates that the present child was last told of
	crashes int
	last    etcd.Exit // the last end without an order, while nothing ran well since
	endedAt time.Time
	retryAt time.Time

	lock    *os.File // inherited by the child: see statedir.Dir.Lock
	leave   func()   // moves this board's clients to other members, before the child ends in order
	cancel  context.CancelFunc
	workers sync.WaitGroup
}

func newRunner(argv []string, log zerolog.Logger) *runner {
	return &runner{argv: argv, log: log, reports: make(chan childReport, 8), proc: bootstrap.ProcStopped,
		cancel: func() {}, leave: func() {}}
}

// expect keeps a child launched for as long as a start is expected soon.
func (r *runner) expect(soon bool) {
	if soon && r.proc == bootstrap.ProcStopped {
		r.spare.launch(r.argv, r.log, r.lock)
	} else if child := r.spare.take(); child != nil {
		r.workers.Go(child.Kill)
	}
}

// start begins to start a child and returns. before, unless it is nil, is done first, beside the loop.
func (r *runner) start(ctx context.Context, c etcd.Config, before func(context.Context)) {
	r.cancel()
	ctx, r.cancel = context.WithCancel(ctx)
	r.proc, r.config, r.ready, r.ending = bootstrap.ProcStarting, c, false, false
	r.told = told{}
	child := r.spare.take()
	r.workers.Go(func() {
		if before != nil {
			before(ctx)
		}
		err := context.Cause(ctx)
		switch {
		case child == nil && err == nil:
			child, err = etcd.Spawn(r.argv, c, r.log, r.lock)
		case err == nil:
			err = child.Configure(c)
		case child != nil:
			child.Kill()
		}
		if err != nil {
			r.reports <- childReport{err: err}
			return
		}
		r.reports <- childReport{spawned: child}
		for e := range child.Events() {
			if e.Kind != etcd.EventStopped {
				r.reports <- childReport{event: e}
			}
		}
		<-child.Done()
		exit := child.Exit()
		r.reports <- childReport{exit: &exit}
	})
}

// note takes a report into the runner's state. started says that the IDs of a
// child are known for the first time, ended that it is gone.
func (r *runner) note(now time.Time, n childReport) (started, ended bool) {
	switch {
	case n.spawned != nil:
		r.child = n.spawned
		if r.ending {
			r.endChild(true)
		}
	case r.ending && (n.err != nil || n.exit != nil):
		r.child, r.proc, r.ready, r.ending, r.endedAt = nil, bootstrap.ProcStopped, false, false, now
		r.told = told{}
		return false, true
	case n.err != nil:
		r.crashed(now, etcd.Exit{Kind: etcd.ExitStartError, Code: -1, LastWords: n.err.Error()})
		return false, true
	case n.exit != nil:
		r.child = nil
		if n.exit.Kind == etcd.ExitOrdered {
			n.exit.LastWords = "ended by a signal from outside"
		}
		r.crashed(now, *n.exit)
		return false, true
	case n.event.Kind == etcd.EventStarted:
		r.proc = bootstrap.ProcRunning
		return true, false
	case n.event.Kind == etcd.EventReady:
		r.ready, r.readyAt, r.last = true, now, etcd.Exit{}
		r.log.Info().Str("member_id", n.event.MemberID).Str("cluster_id", n.event.ClusterID).Msg("etcd is ready")
	case n.event.Kind == etcd.EventProgress:
		r.told.progress = n.event.Progress
	case n.event.Kind == etcd.EventMark:
		r.told.mark = n.event.Mark
	case n.event.Kind == etcd.EventAccess:
		r.told.shutOut = n.event.ShutOut
	}
	return false, false
}

// crashed counts an end without an order and sets when to try again.
func (r *runner) crashed(now time.Time, e etcd.Exit) {
	r.told, r.endedAt = told{}, now
	if e.Fault() == bootstrap.FaultRemoved || e.Fault() == bootstrap.FaultUnverified {
		// No crash: the server ended on purpose. It is not started again before the
		// others were asked.
		r.proc, r.last, r.ready, r.retryAt = bootstrap.ProcStopped, e, false, now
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
	r.proc, r.last, r.ready, r.retryAt = bootstrap.ProcBackoff, e, false, now.Add(wait)
	r.log.Warn().Str("exit", e.Kind.String()).Str("last_words", e.LastWords).Int("crashes", r.crashes).
		Dur("again_in_ms", wait).Msg("etcd ended by itself")
}

// facts are what Decide sees of the child. A back-off that is over is a child
// that may be started.
func (r *runner) facts(now time.Time) bootstrap.Etcd {
	f := bootstrap.Etcd{Proc: r.proc, Crashes: r.crashes, Ended: r.endedAt, RetryAt: r.retryAt}
	if r.alive() {
		f.PeerURL = cmp.Or(r.config.ListenPeerURL, r.config.PeerURL)
	}
	if r.last.Kind != etcd.ExitUnknown {
		f.LastWords = fmt.Sprintf("%s (%s)", r.last.LastWords, r.last.Kind)
		f.Fault = r.last.Fault()
	}
	f.Progress = r.told.progress
	f.ShutOut = r.told.shutOut && r.proc == bootstrap.ProcRunning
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

// refuse has the child end the connections of revoked certificates, if their list has changed.
func (r *runner) refuse(list [sha256.Size]byte) {
	if r.child != nil && r.refuses != list {
		r.refuses = list
		r.child.CutRevoked()
	}
}

// end orders the child to end, beside the loop; a report tells when it has.
// abrupt is without handing over leadership, where there is no way to anybody.
func (r *runner) end(abrupt bool) {
	if r.ending || !r.alive() {
		return
	}
	r.ending = true
	if r.child == nil {
		// Its report is on the way.
		r.cancel()
		return
	}
	r.endChild(abrupt)
}

func (r *runner) endChild(abrupt bool) {
	child := r.child
	r.workers.Go(func() {
		if abrupt {
			child.Kill()
			return
		}
		r.leave()
		ctx, cancel := context.WithTimeout(context.Background(), childGrace)
		defer cancel()
		if err := child.Stop(ctx); err != nil {
			r.log.Warn().Err(err).Msg("etcd did not end in order")
		}
	})
}

// forget lets go of what past children told: the data that it was about is gone.
func (r *runner) forget() {
	r.proc, r.crashes, r.last, r.endedAt = bootstrap.ProcStopped, 0, etcd.Exit{}, time.Time{}
}

// stop ends the child in order, or kills it after childGrace, and waits for
// everything that start began.
func (r *runner) stop() error {
	r.cancel()
	r.expect(false)
	var err error
	done := make(chan struct{})
	go func() { r.workers.Wait(); close(done) }()
	for {
		if r.child != nil {
			r.leave()
			ctx, cancel := context.WithTimeout(context.Background(), childGrace)
			err = r.child.Stop(ctx)
			cancel()
			r.child = nil
		}
		select {
		case <-done:
			return err
		case n := <-r.reports:
			if n.spawned != nil {
				r.child = n.spawned
			}
		}
	}
}

// alive reports whether a child is starting or running.
func (r *runner) alive() bool { return r.proc == bootstrap.ProcStarting || r.running() }

// running reports whether the child has started its server.
func (r *runner) running() bool { return r.proc == bootstrap.ProcRunning }

// serves reports whether the child has joined a quorum and accepts clients.
func (r *runner) serves() bool { return r.running() && r.ready }

// stopping reports whether the child was ordered to stop and has not exited yet.
func (r *runner) stopping() bool { return r.ending }

// started returns the configuration of the present or last child.
func (r *runner) started() etcd.Config { return r.config }

// applied returns how far the present child has applied its log.
func (r *runner) applied() bootstrap.Mark { return r.told.mark }

// delayRetry extends the back-off after a crash.
func (r *runner) delayRetry(d time.Duration) { r.retryAt = r.retryAt.Add(d) }
