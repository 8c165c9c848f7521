package agent

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"muster/bootstrap"
)

const (
	// pruneEvery is how often the archive is looked through; clearSoon while that has
	// told the owner of it, who may act on it, or could not tell.
	pruneEvery = time.Hour
	pruneSoon  = time.Minute
	// pruneAfter is how long after data was set aside that is first done. A quorum whose
	// answer counts then has answered since: the one before may have been the one whose
	// data this is. And the badges show by then how far it was.
	pruneAfter = 20 * time.Second
)

// pruner looks through the archive: it may take long on a slow card.
type pruner struct {
	task
	checkedAt  time.Time // when the archive was last looked through
	archivedAt time.Time // when data was last set aside
	crowded    string    // what the owner should know of the archive, as last looked through
}

// due reports whether to look through the archive, while the quorum has what h says.
func (c *pruner) due(now time.Time, h bootstrap.Holding) bool {
	every := pruneEvery
	if c.crowded != "" || !h.Known() {
		every = pruneSoon
	}
	return now.Sub(c.checkedAt) >= every && now.Sub(c.archivedAt) >= pruneAfter
}

// prune bounds the archive beside the loop, in a quiet moment after a
// quorum of this board's cluster has answered.
func (c *pruner) prune(ctx context.Context, s *board, keep int, act bootstrap.Action) {
	h := bootstrap.Held(s.state)
	if act.Do != bootstrap.Wait || s.record.Aside != nil || c.busy || h.Cluster == "" || h.Cluster != s.cluster() ||
		!c.due(s.state.Now, h) {
		return
	}
	c.checkedAt = s.state.Now
	dir, log := s.dir, s.log
	c.begin(ctx, func(context.Context) outcome {
		warning, err := dir.Archive().Clear(keep, h, log)
		return outcome{action: act, err: err, warning: warning}
	})
}

// done takes what came of it.
func (c *pruner) done(out outcome, log zerolog.Logger) {
	c.busy = false
	if out.err != nil {
		log.Warn().Err(out.err).Msg("the archive could not be cleared; it will be retried later")
	}
	c.crowded = out.warning
}
