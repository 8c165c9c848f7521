// Package lostwrites tells the operator about writes that the cluster has lost. After a fork or a recovery, committed
// writes may exist only in one board's archive, where nobody would look for them.
//
// [Auditor] compares archive entries with the running cluster, and [Ledger] stores its reports. Package bootstrap
// decides which entries need checking. The agent's loop exchanges the ledger with other boards, so that all of them
// show the loss.
//
// [Auditor.Run] needs a goroutine of its own, and only the loop may call [Auditor.Check]. Once the ledger is open, all
// other methods are safe for concurrent use.
package lostwrites

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/internal/backup"
	"muster/agent/postgresql/decision"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/problem"
)

// auditEvery is how often the archive is audited again while it holds lost writes: a comparison may have failed, or the
// owner may have removed the entry.
const auditEvery = time.Minute

// quietFailures is the number of failed comparisons after which an entry counts as holding lost writes.
const quietFailures = 3

// restorer is the part of [backup.Service] that compares old data with the cluster.
type restorer interface {
	Restore(context.Context, control.Restoring, func(control.Difference) error) (control.Restored, error)
}

// Auditor compares archived data with the running cluster in the background, and reports lost writes in the ledger.
type Auditor struct {
	backups restorer
	ledger  *Ledger
	dir     *statedir.Dir
	log     zerolog.Logger
	states  chan bootstrap.State
	retries atomic.Bool // a comparison has failed since an audit was last queued

	failures map[string]int // by archive entry; owned by Run

	// Owned by the loop:
	last   auditKey
	lastAt time.Time
}

// auditKey holds every fact whose change can make another archive entry suspect.
type auditKey struct {
	life, cluster string
	era           uint64
	branches      int
	revisions     int64 // their sum, because a new branch can replace an old one in a full ledger
	running       bool  // a start may have copied the data to the archive
}

// NewAuditor returns an auditor that compares through backups and reports to ledger.
func NewAuditor(backups *backup.Service, ledger *Ledger, dir *statedir.Dir, log zerolog.Logger) *Auditor {
	return &Auditor{backups: backups, ledger: ledger, dir: dir, log: log, states: make(chan bootstrap.State, 1),
		failures: map[string]int{}}
}

// Check queues an audit if one is due. It does not block.
func (a *Auditor) Check(s bootstrap.State) {
	h := bootstrap.Held(s)
	if !h.Known() {
		return
	}
	key := auditKey{life: s.Self.Life, cluster: h.Cluster, era: bootstrap.Era(h.Log.Term),
		branches: len(s.Ledger.Branches), running: s.Etcd.Proc == bootstrap.ProcRunning}
	for _, b := range s.Ledger.Branches {
		key.revisions += b.Revision
	}
	open := a.retries.Load() ||
		slices.ContainsFunc(s.Ledger.Open(), func(w bootstrap.LostWrites) bool { return w.Board == s.Self.ID })
	if key == a.last && (!open || s.Now.Sub(a.lastAt) < auditEvery) {
		return
	}
	a.retries.Store(false)
	select {
	case a.states <- s:
		a.last, a.lastAt = key, s.Now
	default: // an audit is already queued
	}
}

// Run performs queued audits until ctx ends.
func (a *Auditor) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case s := <-a.states:
			if err := a.audit(ctx, s); err != nil && ctx.Err() == nil {
				a.log.Warn().Err(err).
					Msg("could not check the archived data for writes that the cluster has lost, will retry. If this " +
						"persists, run `agent status`")
			}
		}
	}
}

// Restored recounts the lost keys after a restore from an archive entry of this board.
func (a *Auditor) Restored(ctx context.Context, board, archive string) {
	if w, reported := a.ledger.Read().Report(board, archive); reported && !w.Settled {
		if err := a.compare(ctx, w); err != nil {
			a.log.Warn().Err(err).Str("archive", archive).Msg("after the restore, could not recount the archived " +
				"writes that are missing from the cluster, so the status may show an outdated count. This is retried " +
				"automatically")
		}
	}
}

// Dismiss settles the reports on an archive entry of any board, or those of forgotten writes. It returns false if there
// is none.
func (a *Auditor) Dismiss(archive string) (found bool) {
	if ledger := a.ledger.Read(); archive == problem.ForgottenWrites.ID {
		a.ledger.Add(ledger.RewindsSettled())
		return len(ledger.Rewinds) > 0
	}
	for _, w := range a.ledger.Read().Lost {
		if w.Archive == archive {
			found = true
			a.settle(w)
		}
	}
	return found
}

// Stored returns nil once the ledger is on the disk.
func (a *Auditor) Stored() error { return a.ledger.Save() }

func (a *Auditor) audit(ctx context.Context, s bootstrap.State) error {
	entries, err := a.dir.Archive().Entries()
	if err != nil {
		return err
	}
	scope := bootstrap.LedgerScope{Plan: s.Plan, Board: s.Self.ID, Archive: map[string]string{}}
	for _, e := range entries {
		scope.Archive[e.Name] = e.Copy.Cluster
	}
	a.ledger.Limit(scope.Trim)
	for _, w := range a.ledger.Read().Open() {
		if w.Board == s.Self.ID &&
			!slices.ContainsFunc(entries, func(e statedir.Archived) bool { return e.Name == w.Archive }) {
			a.settle(w) // the owner has removed the entry
		}
	}
	for _, e := range entries {
		w, reported := a.ledger.Read().Report(s.Self.ID, e.Name)
		suspicion, suspect := bootstrap.Suspect(s, e.Copy)
		if w.Forked && !suspicion.Forked || !suspect {
			suspicion = w.Suspicion // a later recovery does not move the fork
		}
		if w.Settled || !w.Doubtful() && (w.Counted && suspicion.Since <= w.Since || !suspect) {
			continue
		}
		w.Board, w.Name, w.Archive, w.Suspicion = s.Self.ID, bootstrap.BoardNames(s)[s.Self.ID], e.Name, suspicion
		if !reported && suspicion.Forked && !suspicion.Unsure {
			a.report(w) // report first: the comparison may take minutes on a slow card
		}
		err = errors.Join(err, a.examine(ctx, w))
	}
	return err
}

// examine compares an entry. A cluster that has just been recovered often fails to answer, which is no sign of lost
// writes, so an entry is reported without a count only once several comparisons have failed.
func (a *Auditor) examine(ctx context.Context, w bootstrap.LostWrites) error {
	err := a.compare(ctx, w)
	if err == nil || ctx.Err() != nil {
		return nil
	}
	a.retries.Store(true)
	if a.failures[w.Archive]++; a.failures[w.Archive] >= quietFailures {
		a.report(w)
	}
	return err
}

// compare counts the lost keys of an archive entry, and reports them.
func (a *Auditor) compare(ctx context.Context, w bootstrap.LostWrites) error {
	keys := 0
	w.Present = true
	request := control.Restoring{From: w.Archive, After: w.Since, Check: true}
	read, err := a.backups.Restore(ctx, request, func(d control.Difference) error {
		if w.Lost(d.OldRevision, d.NowRevision) && !decision.IsBookkeeping(string(d.Key), d.Old, d.Now) {
			keys++
			w.Present = w.Present && d.NowRevision > 0
		}
		return nil
	})
	if err == nil && read.NoLog && keys == 0 {
		return errors.New("cannot read the raft log of the archived data, which may contain writes that are not in " +
			"the archived database")
	}
	if err == nil {
		a.report(w.Compared(keys))
	}
	return err
}

func (a *Auditor) report(w bootstrap.LostWrites) {
	a.ledger.Add(bootstrap.Ledger{Lost: []bootstrap.LostWrites{a.ledger.Read().Newest(w)}})
}

func (a *Auditor) settle(w bootstrap.LostWrites) {
	w.Settled = true
	a.report(w)
}
