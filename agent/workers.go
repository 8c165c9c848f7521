package agent

import (
	"context"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

// worker runs beside the loop until the fleet is closed.
type worker struct {
	part string // what it does, for the log
	done chan struct{}
}

type workers []worker

func (ws *workers) begin(part string, run func()) {
	w := worker{part, make(chan struct{})}
	*ws = append(*ws, w)
	go func() {
		defer close(w.done)
		run()
	}()
}

// operationTimeout bounds one change through the quorum, reads included.
const operationTimeout = 8 * time.Second

// task is work beside the loop, one piece at a time: it may take seconds.
type task struct {
	busy    bool // the loop's
	results chan outcome
	cancel  context.CancelFunc // of what is under way
	workers sync.WaitGroup
}

func newTask() task { return task{results: make(chan outcome, 1), cancel: func() {}} }

// begin starts work unless some is under way already, and says whether it did: what
// is decided is decided again as long as it is needed.
func (t *task) begin(ctx context.Context, work func(context.Context) outcome) bool {
	if t.busy {
		return false
	}
	t.busy = true
	ctx, t.cancel = context.WithTimeout(ctx, operationTimeout)
	cancel := t.cancel
	t.workers.Go(func() {
		defer cancel()
		t.results <- work(ctx)
	})
	return true
}

// end waits for what is under way, and does not let it take its time.
func (t *task) end() error {
	t.cancel()
	t.workers.Wait()
	return nil
}

// shutdownTimeout bounds the end of each part of the agent. Whatever takes longer hangs, on a disk or a network that does not
// answer any more. All bounds together stay below TimeoutStopSec= of the unit.
const shutdownTimeout = 3 * time.Second

// within waits for a part of the agent to end and returns its error. After limit it names the part in the log and
// returns nil: the end of the process ends that part too, and must not wait for it.
func awaitShutdown(log zerolog.Logger, part string, limit time.Duration, end func() error) error {
	ended := make(chan error, 1)
	go func() { ended <- end() }()
	select {
	case err := <-ended:
		return err
	case <-time.After(limit):
		log.Error().Str("part", part).Dur("limit_ms", limit).
			Msg("a part of the agent does not end; the agent ends without it")
		return nil
	}
}
