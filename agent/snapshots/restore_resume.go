package snapshots

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"muster/agent/control"
	"muster/internal/wholefile"
)

// Unfinished names the files from which [Store.Resume] finishes a restore that has stopped. The caller removes them.
// The zero value stores nothing.
type Unfinished struct {
	Note, Plan string
	Saved      func(undo control.Snapshot, prefix string) // is called once the undo snapshot is taken
	Planned    func(prefix string)                        // is called before that, with what all changed keys begin with
}

// planNote describes a stored plan. It is written after the plan.
type planNote struct {
	Writes  int                     `json:"writes"`
	Sum     uint32                  `json:"plan_crc"`
	From    string                  `json:"from"`
	Prefix  string                  `json:"prefix"`
	History bool                    `json:"history"`         // the keys come from an earlier revision
	Leases  map[int64]time.Duration `json:"leases"`          // the time of each lease in the old data
	Saved   string                  `json:"saved,omitempty"` // the undo snapshot, once it is taken
	// OtherFleet says that the keys come from a snapshot of another fleet.
	OtherFleet bool `json:"other_fleet,omitempty"`
}

// keep stores the plan, so that the restore can be finished without the old data. A restore goes on without that if the
// disk has too little room, because the undo snapshot needs the room more.
func (x *restorer) keep(ctx context.Context) error {
	if x.Unfinished.Planned != nil {
		x.Unfinished.Planned(string(x.plan.prefix))
	}
	if x.Unfinished.Plan == "" {
		return nil
	}
	note := planNote{Writes: x.plan.writes, From: x.Request.From, Prefix: x.Request.Prefix,
		History: x.Request.Revision > 0, Leases: map[int64]time.Duration{}, OtherFleet: x.Request.OtherFleet}
	for id := range x.plan.leases {
		var err error
		switch {
		case note.History:
		case x.snapshot != nil:
			note.Leases[id] = x.snapshot.LeaseTime(id)
		default:
			note.Leases[id], err = x.old.LeaseTime(ctx, id)
		}
		if err != nil {
			return err
		}
	}
	var err error
	if note.Sum, err = x.plan.store(x.Unfinished.Plan); err == nil {
		x.note = &note
		err = x.writeNote()
	}
	if err != nil {
		x.note = nil
		_ = os.Remove(x.Unfinished.Plan) // an open file stays readable
	}
	return nil
}

func (x *restorer) writeNote() error {
	return wholefile.WriteSealed(wholefile.Private(), x.Unfinished.Note, x.note)
}

// Resume makes the writes that a stopped restore has left, and counts them; with check it only counts. A write still
// needs its key to be as it was at the comparison, so the later writes of clients stand.
func (s *Store) Resume(ctx context.Context, to Source, rest Unfinished, check bool) (done control.Restored, err error) {
	if err := s.begin(ctx); err != nil {
		return done, err
	}
	defer s.unlock()
	x := &restorer{Unfinished: rest, done: &done, note: &planNote{}, resumed: true}
	if err = wholefile.ReadSealed(rest.Note, x.note); err == nil {
		x.plan, err = openPlan(rest.Plan, x.note.Writes, x.note.Sum)
	}
	if err != nil {
		// Without the note, the warning no longer offers to resume.
		return done, errors.Join(fmt.Errorf("cannot resume the restore, because its saved progress is unreadable: "+
			"%w. Repeat the original restore command with --check to see which keys still differ",
			err), os.Remove(rest.Note))
	}
	defer x.close()
	if _, err := s.find(x.note.Saved); err == nil {
		done.Saved, done.Undo = x.note.Saved, s.undoSource(x.note.Saved)
	}
	done.From, done.Prefix, x.Request.Prefix = x.note.From, x.note.Prefix, x.note.Prefix
	done.OtherFleet = x.note.OtherFleet
	for batch, err := range x.plan.batches() {
		if err != nil {
			return done, err
		}
		for _, w := range batch {
			x.count(w, 1)
		}
	}
	if check || x.plan.made == x.plan.writes {
		return done, nil
	}
	if x.now, err = to.dialPatiently(); err != nil {
		return done, err
	}
	defer x.now.Close()
	x.saveUndo, x.unsure = s.undoSnapshotFunc(ctx, to, x), x.plan.made+syncEvery+mostPending*mostWrites
	err = errors.Join(x.follow(ctx), s.clean())
	return done, err
}

// resumedLease reports whether the cluster has a lease of the plan by now. A lease of an earlier revision that has
// ended stays so.
func (x *restorer) resumedLease(ctx context.Context, id int64) (lives bool, err error) {
	if x.note.History {
		return x.now.LeaseLives(ctx, id)
	}
	return true, x.now.EnsureLease(ctx, id, x.note.Leases[id])
}
