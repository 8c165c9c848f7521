package databasewatch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/agent/control"
	"muster/agent/internal/monitor"
	"muster/agent/internal/wake"
	"muster/agent/postgresql"
	"muster/agent/postgresql/decision"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
)

// prepareLoad says what a load would do. With startOver, it also lets the boards create a database if none has one.
func (w *Watch) prepareLoad(ctx context.Context, l control.Loading, startOver bool) (control.LoadState, error) {
	if !postgresql.Selected() && !postgresql.Pending() {
		return control.LoadState{Absent: true}, nil
	}
	if w == nil || w.judged.Load() == nil {
		return control.LoadState{Waiting: "waiting for the agent to start"}, nil
	}
	s, _ := w.config.Look()
	switch {
	case !w.config.OwnsHost || s.Fleet.Left:
		return control.LoadState{Absent: true}, nil
	case s.Target.Cluster == "":
		return control.LoadState{}, problem.RecoverFirst.Refuses("the boards have no etcd cluster, which PostgreSQL needs").Err()
	case postgresql.Pending():
		return control.LoadState{Waiting: "waiting for the setup of PostgreSQL to begin"}, nil
	}
	step, err := w.planLoad(ctx, s.Target, l.Gone, startOver)
	if err != nil {
		return control.LoadState{Waiting: "waiting for etcd: " + err.Error()}, nil
	}
	if step.Refusal.ID != "" || step.Waiting != "" || step.Creates {
		return control.LoadState{Waiting: step.Waiting, Creates: step.Creates, Database: step.Database}, step.Refusal.Err()
	}
	contents, err := w.service.Contents(ctx)
	if err != nil && !postgresql.SetupDone() {
		return control.LoadState{Waiting: "waiting for this board to finish its setup"}, nil
	}
	if err != nil { // usually this board has yet to learn of a new primary or its password
		return control.LoadState{Waiting: "waiting until the primary can be reached: " + err.Error()}, nil
	}
	return control.LoadState{Unfinished: contents.Loading, Databases: contents.Databases}, contents.Refusal(l.Version).Err()
}

func (w *Watch) planLoad(ctx context.Context, target monitor.Target, gone []string, startOver bool) (step decision.LoadStep, err error) {
	client, err := etcd.Dial(target.Client())
	if err != nil {
		return step, err
	}
	defer client.Close()
	keys, err := postgresql.ReadKeys(ctx, client, decision.PatroniPrefix, decision.FounderKey, decision.ProgressPrefix)
	if err != nil {
		return step, err
	}
	step = decision.PlanLoad(w.judgedFleet(), *keys, w.Verdict(), gone)
	if startOver && step.StartOver != nil {
		w.config.Log.Warn().Msg("letting the boards create a new PostgreSQL database for a dump, because none has the old one")
		_, err = postgresql.Commit(ctx, client, keys, *step.StartOver) // the next plan shows whether that has worked
	}
	return step, err
}

// Loader runs the load of a dump in the background, so that it outlasts the connection of the command that asked for it.
// The zero value is ready.
type Loader struct {
	mu  sync.Mutex
	job *loadJob // the last one, until a command has seen its result
}

type loadJob struct {
	control.Loading
	size  int64
	read  atomic.Int64
	state atomic.Pointer[control.LoadState]
	ended atomic.Pointer[time.Time]
}

func (j *loadJob) progress() control.LoadState {
	state := *j.state.Load()
	state.Started = true
	state.Percent = int(100 * j.read.Load() / max(j.size, 1))
	return state
}

func (j *loadJob) isOver() bool { return j.ended.Load() != nil }

// State returns the progress of the load of that dump, or else what its load would do.
func (l *Loader) State(ctx context.Context, w *Watch, loading control.Loading) (control.LoadState, error) {
	l.mu.Lock()
	job := l.job
	l.mu.Unlock()
	return job.answer(loading, time.Now(), func() (control.LoadState, error) { return w.prepareLoad(ctx, loading, false) })
}

// resultLife is for how long the same dump still means a load whose result no command has seen.
const resultLife = 15 * time.Minute

// answer reports a load that has ended to a new command only if its tables are still there. j may be nil.
func (j *loadJob) answer(loading control.Loading, now time.Time, prepare func() (control.LoadState, error)) (control.LoadState, error) {
	if j == nil {
		return prepare()
	}
	same, ended := j.SHA256 == loading.SHA256, j.ended.Load()
	switch {
	case same && (loading.Follows || ended == nil):
		return j.progress(), nil
	case ended == nil:
		return control.LoadState{}, decision.Contents{Loader: true}.Refusal(0).Err()
	}
	state, err := prepare()
	if same && j.progress().Done && now.Sub(*ended) < resultLife && problem.Refused(err).Remedy.Cause == problem.DatabaseInUse.Code {
		return j.progress(), nil
	}
	return state, err
}

// Start begins a load, unless it has already begun. It closes the file. watch returns the agent's present one, which
// is replaced when the board joins a cluster anew.
func (l *Loader) Start(watch func() *Watch, loading control.Loading, file io.ReadSeekCloser) (control.LoadState, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if job := l.job; job != nil && (job.Upload == loading.Upload || !job.isOver()) {
		file.Close()
		if job.SHA256 != loading.SHA256 {
			return control.LoadState{}, decision.Contents{Loader: true}.Refusal(0).Err()
		}
		return job.progress(), nil
	}
	job := &loadJob{Loading: loading}
	job.state.Store(new(control.LoadState))
	job.size, _ = file.Seek(0, io.SeekEnd) // it only serves the progress
	l.job = job
	go func() {
		defer file.Close()
		result := control.LoadState{Done: true}
		if err := job.run(watch, file); err != nil {
			result = control.LoadState{Failure: problem.Of(err).Fault}
		}
		job.ended.Store(new(time.Now()))
		job.state.Store(&result)
	}()
	return job.progress(), nil
}

// Forget drops the result of a load that has ended.
func (l *Loader) Forget(checksum string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.job != nil && l.job.SHA256 == checksum && l.job.isOver() {
		l.job = nil
	}
}

// run ends only with the agent, because the owner has confirmed it.
func (j *loadJob) run(watch func() *Watch, file io.ReadSeeker) error {
	ctx := context.Background()
	for began := time.Now(); ; wake.Sleep(ctx, time.Second) {
		w := watch()
		state, err := w.prepareLoad(ctx, j.Loading, true)
		switch {
		case err != nil:
			return err
		case state.Absent:
			return errors.New("this board no longer has PostgreSQL")
		case state.Creates:
			state.Waiting = w.creationStep()
		}
		j.state.Store(&control.LoadState{Waiting: state.Waiting})
		if state.Waiting == "" {
			break
		}
		if time.Since(began) > j.Timeout {
			return fmt.Errorf("gave up after %s of %s", control.Span(j.Timeout), state.Waiting)
		}
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	return postgresql.NewClient().Load(ctx, countingReader{file, &j.read})
}

func (w *Watch) creationStep() string {
	if slices.ContainsFunc(w.judged.Load().Boards, func(b decision.Board) bool {
		return b.Online && b.Report != nil && b.Report.State != decision.Installing
	}) {
		return decision.AwaitsCreation
	}
	return "waiting for the boards to install PostgreSQL"
}

type countingReader struct {
	io.Reader
	count *atomic.Int64
}

func (r countingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.count.Add(int64(n))
	return n, err
}
