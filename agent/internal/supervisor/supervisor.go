// Package supervisor runs etcd as a child process, without making the agent's loop wait for it. It starts and stops the
// child, tracks its state, and computes the back-off after a crash. Package bootstrap decides when etcd should run, and
// package bootstrap/etcd implements the child.
//
// Only the loop may call the methods of [Etcd]. Slow work runs in background goroutines, which send their results on
// Etcd.Reports. The loop passes each result to [Etcd.Handle].
package supervisor

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// StopGrace is how long a graceful stop may take before the child is killed. A leadership transfer takes at most 2 s.
const StopGrace = 8 * time.Second

// Etcd supervises the etcd child of this board. Only the loop accesses its state.
type Etcd struct {
	argv    []string
	log     zerolog.Logger
	Reports chan Report // the loop must pass each to Handle

	proc        bootstrap.ProcState
	config      etcd.Config // of the current or last child
	child       *etcd.Child
	prelaunched prelaunched
	ready       bool
	readyAt     time.Time
	stopping    bool // Stop was called, and the child has not exited yet
	reported    childState
	revoked     [sha256.Size]byte // hash of the revocation list at the last CutRevoked
	weakest     bootstrap.WeakestMember
	crashes     int
	lastExit    etcd.Exit // the last unrequested exit; cleared when a child becomes ready
	endedAt     time.Time
	outOfMemory time.Time // when the kernel last killed a child for lack of memory
	retryAt     time.Time

	Lock  *os.File // inherited by the child; see statedir.Dir.Lock
	Drain func()   // moves this board's clients to other members before a graceful stop
	// Panicked gets each exit that has a stack, also during Stop and Shutdown. It is called in the background.
	Panicked func(etcd.Exit)

	cancel  context.CancelFunc
	workers sync.WaitGroup
}

// childState is the state that the current child has reported. It is cleared when that child exits.
type childState struct {
	progress   []bootstrap.Progress  // replication progress of the members; only a leader has it
	position   bootstrap.LogPosition // last applied log entry
	catchUp    bootstrap.CatchUp
	waits      bool // a thread waits for the disk
	congested  bool // it leads over a link that is too slow for the log
	shutOut    bool // access control denies the agent all changes
	accessDuty bootstrap.AccessDuty
	space      bootstrap.LocalSpace
	load       bootstrap.Load
}

// Report is one event in the life of the child, for [Etcd.Handle].
type Report struct {
	spawned *etcd.Child // the process was created
	Event   etcd.Event  // the child sent an event
	Exit    *etcd.Exit  // the process exited
	err     error       // the process could not be started
}

// New returns a supervisor without a child. argv is the command that starts one.
func New(argv []string, log zerolog.Logger) *Etcd {
	return &Etcd{argv: argv, log: log, Reports: make(chan Report, 8), proc: bootstrap.ProcStopped,
		cancel: func() {}, Drain: func() {}, Panicked: func(etcd.Exit) {}}
}

// Prelaunch keeps an unconfigured child waiting while soon is true and etcd is stopped. Otherwise it kills that child.
func (e *Etcd) Prelaunch(soon bool) {
	if soon && e.proc == bootstrap.ProcStopped {
		e.prelaunched.launch(e.argv, e.log, e.Lock)
	} else if child := e.prelaunched.take(); child != nil {
		e.workers.Go(child.Kill)
	}
}

// Start starts a child in the background. If before is not nil, it runs first, also in the background. An error of
// before counts as a failed start.
func (e *Etcd) Start(ctx context.Context, c etcd.Config, before func(context.Context) error) {
	e.cancel()
	ctx, e.cancel = context.WithCancel(ctx)
	e.proc, e.config, e.ready, e.stopping = bootstrap.ProcStarting, c, false, false
	e.reported = childState{}
	child := e.prelaunched.take()
	e.workers.Go(func() {
		var err error
		if before != nil {
			err = before(ctx)
		}
		err = cmp.Or(context.Cause(ctx), err)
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
		if exit.Stack != "" {
			e.Panicked(exit)
		}
		e.Reports <- Report{Exit: &exit}
	})
}

// Stop stops the child in the background; a report announces the exit. With abrupt, the child is killed without
// draining clients or transferring leadership, for when no other member is reachable.
func (e *Etcd) Stop(abrupt bool) {
	if e.stopping || !e.Alive() {
		return
	}
	e.stopping = true
	if e.child == nil {
		// The child is still being spawned. Handle kills it if the cancellation comes too late.
		e.cancel()
		return
	}
	e.stopChild(abrupt)
}

// Shutdown stops the child gracefully, kills it after StopGrace, and waits for all background work.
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

// Handle applies a report to the supervisor's state. started is true when the child's member and cluster IDs become
// known, and ended when the child has exited or failed to start.
func (e *Etcd) Handle(now time.Time, r Report) (started, ended bool) {
	switch {
	case r.spawned != nil:
		e.child = r.spawned
		if e.stopping {
			e.stopChild(true)
		} else {
			e.child.SetWeakest(e.weakest)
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
		if r.Exit.Kind == etcd.ExitRequested {
			r.Exit.LastWords = "stopped by a signal that the agent did not send"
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
	case r.Event.Kind == etcd.EventPosition:
		e.reported.position = r.Event.Position
	case r.Event.Kind == etcd.EventCatchUp:
		e.reported.catchUp = r.Event.CatchUp
	case r.Event.Kind == etcd.EventDiskWait:
		e.reported.waits = r.Event.Waits
	case r.Event.Kind == etcd.EventAccess:
		e.reported.shutOut = r.Event.ShutOut
		e.reported.accessDuty = r.Event.AccessDuty
	case r.Event.Kind == etcd.EventCongestion:
		e.reported.congested = r.Event.Congested
	case r.Event.Kind == etcd.EventSpace:
		e.reported.space = r.Event.Space
	case r.Event.Kind == etcd.EventLoad:
		e.reported.load = r.Event.Load
	case r.Event.Kind == etcd.EventDefragmenting:
		e.reported.space.Defragmenting = true
	}
	return false, false
}

// CutRevoked makes the child close connections that use revoked certificates. list is the hash of the revocation list;
// an unchanged hash does nothing.
func (e *Etcd) CutRevoked(list [sha256.Size]byte) {
	if e.child != nil && e.revoked != list {
		e.revoked = list
		e.child.CutRevoked()
	}
}

// SetWeakest tells the child, and each later one, what the other members can apply.
func (e *Etcd) SetWeakest(w bootstrap.WeakestMember) {
	if e.child != nil && e.weakest != w {
		e.child.SetWeakest(w)
	}
	e.weakest = w
}

// Space describes the child's database.
func (e *Etcd) Space() bootstrap.LocalSpace {
	s := e.reported.space
	s.Defragmenting = s.Defragmenting || e.config.Defragment && e.proc == bootstrap.ProcStarting
	return s
}

// Defragment has the child defragment its database, and does not wait for it.
func (e *Etcd) Defragment() error {
	if e.child == nil {
		return errors.New("cannot defragment: etcd is not running")
	}
	return e.child.Defragment()
}

// StepDown has the child give up leadership, and does not wait for it.
func (e *Etcd) StepDown() error {
	if e.child == nil {
		return errors.New("cannot give up leadership: etcd is not running")
	}
	return e.child.StepDown()
}

// DelayRetry extends the back-off after a crash.
func (e *Etcd) DelayRetry(d time.Duration) { e.retryAt = e.retryAt.Add(d) }

// Reset forgets past crashes. Call it when the data that caused them is gone.
func (e *Etcd) Reset() {
	e.proc, e.crashes, e.lastExit, e.endedAt = bootstrap.ProcStopped, 0, etcd.Exit{}, time.Time{}
}

// Facts describes the child for bootstrap.Decide. After its back-off, a crashed child counts as stopped.
func (e *Etcd) Facts(now time.Time) bootstrap.Etcd {
	f := bootstrap.Etcd{Proc: e.proc, Crashes: e.crashes, Ended: e.endedAt, RetryAt: e.retryAt}
	if e.Alive() {
		f.PeerURL = cmp.Or(e.config.ListenPeerURL, e.config.PeerURL)
	}
	if e.lastExit.Kind != etcd.ExitUnknown {
		if f.LastWords = e.lastExit.Kind.String(); e.lastExit.LastWords != "" {
			f.LastWords = fmt.Sprintf("%s (%s)", e.lastExit.LastWords, e.lastExit.Kind)
		}
		f.Fault = e.lastExit.Fault()
	}
	f.OutOfMemory, f.Congested = e.outOfMemory, e.reported.congested
	f.Progress, f.CatchUp, f.Load = e.reported.progress, e.reported.catchUp, e.reported.load
	f.ShutOut = e.reported.shutOut && e.proc == bootstrap.ProcRunning
	f.AccessDuty = e.reported.accessDuty
	if f.Proc == bootstrap.ProcBackoff && !now.Before(e.retryAt) {
		f.Proc = bootstrap.ProcStopped
	}
	if f.Proc == bootstrap.ProcRunning && !e.ready {
		// etcd is ready only when its raft group has a leader (v3.7.5 server/etcdserver/server.go publishV3).
		f.Quorum = bootstrap.QuorumLost
	}
	return f
}

// Alive reports whether a child is starting or running.
func (e *Etcd) Alive() bool { return e.proc == bootstrap.ProcStarting || e.Running() }

// Running reports whether the child has started its server.
func (e *Etcd) Running() bool { return e.proc == bootstrap.ProcRunning }

// Ready reports whether the child has joined a quorum and accepts clients.
func (e *Etcd) Ready() bool { return e.Running() && e.ready }

// WaitsForDisk reports whether a thread of the child has been waiting for the disk for seconds.
func (e *Etcd) WaitsForDisk() bool { return e.reported.waits }

// Stopping reports whether Stop was called and the child has not exited yet.
func (e *Etcd) Stopping() bool { return e.stopping }

// Config returns the configuration of the current or last child.
func (e *Etcd) Config() etcd.Config { return e.config }

// Applied returns the last log entry that the current child has applied.
func (e *Etcd) Applied() bootstrap.LogPosition { return e.reported.position }

// crashed records an unrequested exit and schedules the next start.
func (e *Etcd) crashed(now time.Time, exit etcd.Exit) {
	e.reported, e.endedAt = childState{}, now
	if exit.OutOfMemory {
		e.outOfMemory = now
	}
	if exit.Fault() == bootstrap.FaultRemoved || exit.Fault() == bootstrap.FaultUnverified {
		// The server exited on purpose, so no back-off applies. It is not restarted before the other boards were asked.
		e.proc, e.lastExit, e.ready, e.retryAt = bootstrap.ProcStopped, exit, false, now
		e.log.Warn().Str("last_words", exit.LastWords).Msg("etcd exited unexpectedly. The agent checks this member " +
			"with the other boards before it starts etcd again. If etcd stays down, run `agent status`")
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
	// Jitter keeps boards that crash together from restarting in lockstep.
	wait += rand.N(wait / 4)
	e.proc, e.lastExit, e.ready, e.retryAt = bootstrap.ProcBackoff, exit, false, now.Add(wait)
	e.log.Warn().Str("exit", exit.Kind.String()).Str("last_words", exit.LastWords).Int("crashes", e.crashes).
		Dur("again_in_ms", wait).Msg("etcd exited unexpectedly. The agent will retry automatically. If this repeats, " +
		"run `agent status`")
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
			e.log.Warn().Err(err).Msg("etcd did not stop gracefully. It replays its raft log at the next start, so " +
				"no action is needed")
		}
	})
}
