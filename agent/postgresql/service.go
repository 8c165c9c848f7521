package postgresql

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/wake"
	"muster/agent/postgresql/decision"
)

const (
	calmPause = 5 * time.Second
	busyPause = 2 * time.Second
	// diskPause is how often the free space is read between passes, because a bulk load can fill a disk quickly.
	diskPause = 500 * time.Millisecond
)

// service is the state of the loop. The socket's handlers touch only shared.
type service struct {
	log    zerolog.Logger
	shared *shared
	dumps  *dumper

	config configFile
	store  store
	server server
	probe  probe
	trash  trash

	superuser, replicator passwordCheck

	memory   decision.Memory
	last     decision.Plan
	logError struct {
		text string
		at   time.Time
	}
	stopping time.Time // when Patroni was first asked to stop; zero if it is not stopping
	failure  string    // the last one that was logged
}

// Run runs the service until ctx ends. A value on dumpNow starts the next dump at once, if one is due.
func Run(ctx context.Context, log zerolog.Logger, dumpNow <-chan os.Signal) error {
	s := &service{log: log, shared: &shared{wake: wake.New()}, dumps: &dumper{dir: dumpsDir, log: log, started: time.Now()}}
	// The setup or an earlier run may have changed the configuration, and ended before the reload.
	s.config.mustReload = true
	listener, err := listen()
	if err != nil {
		return err
	}
	var background sync.WaitGroup
	defer background.Wait()
	background.Go(func() { serve(ctx, listener, s.shared, log) })
	background.Go(func() { s.dumps.run(ctx, s.shared, dumpNow) })
	defer s.store.close()
	defer s.server.close()
	for ctx.Err() == nil {
		s.logFailure(ctx, s.pass(ctx))
		s.pause(ctx)
	}
	s.stopRefusing(context.WithoutCancel(ctx))
	return nil
}

func (s *service) pass(ctx context.Context) error {
	o, err := s.observe(ctx)
	if err != nil {
		s.last = decision.Plan{Report: decision.Report{State: decision.Silent, Member: s.last.Report.Member,
			Database: s.last.Report.Database, Trouble: err.Error()}, Progress: decision.Progress{Step: err.Error()}}
		s.shared.publish(State{Report: s.last.Report, Progress: s.last.Progress})
		return err
	}
	plan, memory := decision.Decide(s.memory, o.Facts)
	s.memory = memory
	if r := plan.Report; r.State != s.last.Report.State {
		s.log.Info().Str("state", string(r.State)).Str("trouble", r.Trouble).Msg("PostgreSQL's state has changed")
	}
	s.last = plan
	err = s.act(ctx, o, plan)

	state := State{Report: plan.Report, Progress: plan.Progress, Departure: plan.Departure}
	state.Report.Dump = s.dumps.overdue(time.Now())
	if s.dumps.isEnabled() {
		state.Daily, state.Report.HasRows = s.dumps.dir.daily()
	}
	s.shared.aim(localTarget(s.config.config), primaryTarget(s.config.config, o.Keys))
	if o.Keys == nil {
		state.Login = s.config.Etcd.Username
	}
	s.shared.publish(state)
	return errors.Join(o.etcdError, err)
}

// logFailure logs only changes, to spare the SD card.
func (s *service) logFailure(ctx context.Context, err error) {
	if err == nil || ctx.Err() != nil {
		s.failure = ""
		return
	}
	if err.Error() != s.failure {
		s.failure = err.Error()
		s.log.Warn().Err(err).Msg("a step has failed, and will be tried again")
	}
}

// pause waits for the next pass, which comes early if there is news or the disk has reached another level.
func (s *service) pause(ctx context.Context) {
	pause := busyPause
	switch {
	case s.last.Calm:
		pause = calmPause
	case s.last.Departure == decision.Stopping || s.last.Refusal != decision.Accept || s.last.Report.Load == decision.LoadRuns:
		pause = diskPause
	}
	for end := time.Now().Add(pause); time.Now().Before(end); {
		select {
		case <-ctx.Done():
			return
		case <-s.shared.wake:
			return
		case <-time.After(diskPause):
		}
		if s.config.config == nil {
			continue
		}
		level := s.last.Report.Space
		if disk, err := diskOf(s.config.PostgreSQL.Data); err == nil && disk.LevelAfter(level) != level {
			return
		}
	}
}
