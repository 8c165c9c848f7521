package agent

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/internal/problem"
)

const (
	// pruneEvery is the pruning interval. pruneSoon replaces it while a warning is active, which the owner may act on,
	// or while the quorum's log position is unknown.
	pruneEvery = time.Hour
	pruneSoon  = time.Minute
	// pruneAfter delays the first pruning after archiving. An earlier quorum read may have come from the very data that
	// was archived. By then the boards' gossip metadata also shows the quorum's log position.
	pruneAfter = 20 * time.Second
)

// pruner prunes the archive in the background, because that can take long on a slow card.
type pruner struct {
	task
	checkedAt  time.Time       // start of the last pruning
	archivedAt time.Time       // when data was last archived
	oversized  problem.Problem // from the last pruning
}

// due reports whether it is time to prune. h is the quorum's log position.
func (p *pruner) due(now time.Time, h bootstrap.Holding) bool {
	every := pruneEvery
	if p.oversized.ID != "" || !h.Known() {
		every = pruneSoon
	}
	return now.Sub(p.checkedAt) >= every && now.Sub(p.archivedAt) >= pruneAfter
}

// mayPrune reports whether a pruning may start now. h is the quorum's log position.
func (p *pruner) mayPrune(b *board, act bootstrap.Action, h bootstrap.Holding) bool {
	if act.Do != bootstrap.Wait {
		// The board is changing something, or is blocked and waits for the operator.
		return false
	}
	if b.record.Archiving != nil {
		// Data is being moved into the archive.
		return false
	}
	if p.busy {
		// The previous pruning has not finished.
		return false
	}
	if h.Cluster == "" || h.Cluster != b.cluster() {
		// Only a recent answer from a quorum of this board's own cluster can prove that an entry is redundant.
		return false
	}
	return p.due(b.state.Now, h)
}

// prune starts a pruning if one is due, the board is idle, and a quorum of its own cluster has just answered.
func (p *pruner) prune(ctx context.Context, b *board, keep int, act bootstrap.Action) {
	h := bootstrap.Held(b.state)
	if !p.mayPrune(b, act, h) {
		return
	}
	p.checkedAt = b.state.Now
	dir := b.dir
	log := b.log
	p.begin(ctx, func(context.Context) outcome {
		warning, err := dir.Archive().Prune(keep, h, log)
		return outcome{action: act, err: err, warning: warning}
	})
}

// done handles the result of a pruning.
func (p *pruner) done(out outcome, log zerolog.Logger) {
	p.busy = false
	if out.err != nil {
		log.Warn().Err(out.err).Msg("could not remove old entries from the archive, will retry later. If this " +
			"repeats, check this board's disk")
	}
	p.oversized = out.warning
}
