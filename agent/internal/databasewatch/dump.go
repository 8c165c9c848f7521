package databasewatch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"muster/agent/control"
	"muster/agent/postgresql"
	"muster/internal/problem"
)

const (
	// dumpPatience is how long a dump goes on without a question from its command. That is longer than a command waits
	// for a lost connection.
	dumpPatience = 10 * time.Minute
	// partWait lets a small dump arrive with the answer to the first question.
	partWait = 2 * time.Second
)

// FreshDumps are the dumps that commands have asked for. The zero value is ready.
type FreshDumps struct {
	mu   sync.Mutex
	jobs map[string]*dumpJob // by ID
}

type dumpJob struct {
	end     context.CancelFunc
	expiry  *time.Timer // stopped while a part is on offer, because the transfer then knows whether the command lives
	size    atomic.Int64
	changed chan struct{} // holds a value after a change of the fields below

	mu       sync.Mutex
	number   int // of the part in progress
	progress control.DumpProgress
	failure  error
}

// Start begins a dump, unless it has already begun. Its parts are stored in dir.
func (d *FreshDumps) Start(w *Watch, id, dir string, transfers *control.Transfers) error {
	if !w.config.OwnsHost || !postgresql.Selected() {
		return problem.NoPostgreSQL.Err("Muster has not set up PostgreSQL on this board")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.jobs[id] != nil {
		return nil
	}
	if d.jobs == nil {
		d.jobs = map[string]*dumpJob{}
	}
	ctx, cancel := context.WithCancel(context.Background())
	job := &dumpJob{end: cancel, expiry: time.AfterFunc(dumpPatience, func() { d.End(id) }), changed: make(chan struct{}, 1)}
	d.jobs[id] = job
	go func() {
		if err := job.run(ctx, w.service, dir, transfers); err != nil {
			job.change(func() { job.failure = fmt.Errorf("cannot dump PostgreSQL: %w", err) })
		}
	}()
	return nil
}

func (j *dumpJob) change(do func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	do()
	select {
	case j.changed <- struct{}{}:
	default:
	}
}

func (j *dumpJob) run(ctx context.Context, service postgresql.Client, dir string, transfers *control.Transfers) error {
	dump, err := service.Dump(ctx)
	if err != nil {
		return err
	}
	defer dump.Close()
	for number := 0; ; number++ {
		file, last, err := postgresql.SpoolPart(countingReader{dump, &j.size}, dir)
		if err != nil {
			return err
		}
		fetched := make(chan struct{})
		part, err := transfers.Offer(offeredPart{file, fetched})
		if err != nil {
			return err
		}
		j.change(func() {
			j.expiry.Stop()
			j.number = number
			j.progress = control.DumpProgress{Replica: dump.Replica, Part: &part, Last: last}
		})
		select {
		case <-fetched:
		case <-ctx.Done():
			transfers.Release(part.ID)
			return ctx.Err()
		}
		j.change(func() {
			j.expiry.Reset(dumpPatience)
			j.progress.Part = nil
		})
		if last {
			return nil
		}
	}
}

// offeredPart says when its transfer has ended.
type offeredPart struct {
	*os.File
	closed chan<- struct{}
}

func (p offeredPart) Close() error {
	defer close(p.closed)
	return p.File.Close()
}

// Progress answers [control.GetDumpProgress].
func (d *FreshDumps) Progress(ctx context.Context, id string, part int) (control.DumpProgress, error) {
	d.mu.Lock()
	job := d.jobs[id]
	d.mu.Unlock()
	if job == nil {
		return control.DumpProgress{}, errors.New("the board has given the dump up, because its agent has restarted or " +
			"the connection was lost for too long. Run the command again")
	}
	ctx, cancel := context.WithTimeout(ctx, partWait)
	defer cancel()
	for {
		progress, err := job.look(part)
		if err != nil || progress.Part != nil || ctx.Err() != nil {
			return progress, err
		}
		select {
		case <-job.changed:
		case <-ctx.Done():
		}
	}
}

func (j *dumpJob) look(part int) (progress control.DumpProgress, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.progress.Part == nil {
		j.expiry.Reset(dumpPatience)
	}
	if j.number == part {
		progress = j.progress
	}
	progress.Size = j.size.Load()
	return progress, j.failure
}

// End stops a dump, and removes its file.
func (d *FreshDumps) End(id string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if job := d.jobs[id]; job != nil {
		job.end()
		delete(d.jobs, id)
	}
}
