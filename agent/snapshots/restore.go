package snapshots

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"time"

	"muster/agent/control"
	"muster/agent/postgresql/decision"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// RestoreJob holds the operator's request for a restore, and everything else that Restore needs to carry it out.
type RestoreJob struct {
	Request    control.Restoring
	Data       string                         // a data directory in the archive; "": Request.From is a snapshot, or
	Packed     io.Reader                      // such a directory, as [Outside.Pack] packs it; nil: not from outside
	Size       int64                          // of the database in Packed, as its sender says
	Server     etcd.Config                    // certificates and memory of a server on this board
	Tell       func(control.Difference) error // is called with every key that differs
	Voters     bootstrap.Capacity             // what the cluster holds
	Unfinished Unfinished                     // where the plan is stored before the first write
}

// Restore brings keys of the cluster back to what old data has. It takes a snapshot of the present state first, if
// there is anything to change. Keys that a client writes meanwhile stay as they are, and every value that Restore
// overwrites or deletes is in that snapshot.
func (s *Store) Restore(ctx context.Context, to Source, r RestoreJob) (done control.Restored, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("cannot restore %s: %w", r.Request.Source(), err)
		}
	}()
	if err := s.lock(ctx); err != nil {
		return done, err
	}
	defer s.unlock()
	x := s.takePreview(r.Request, to.Cluster)
	if x == nil {
		x = &restorer{dir: s.dir, done: &control.Restored{Revision: r.Request.Since}, living: map[int64]bool{}}
	}
	x.RestoreJob, x.endpoints = r, to.Endpoints
	x.saveUndo = s.undoSnapshotFunc(ctx, to, x)
	err = errors.Join(s.restore(ctx, to, x), s.clean())
	if err == nil && x.reusable() {
		s.keepPreview(x, to.Cluster)
	} else {
		x.close()
	}
	return *x.done, err
}

// restartWait is how long one request of a restore waits for members that restart. It is short, because a recovery from
// a lost quorum may be waiting for the store.
const restartWait = time.Minute

// dialPatiently returns a client that outlasts a rolling restart.
func (s Source) dialPatiently() (*etcd.Client, error) {
	return etcd.Dial(etcd.ClientConfig{Endpoints: s.Endpoints, CA: s.Files.CA, Cert: s.Files.Cert, Key: s.Files.Key,
		Route: s.Route, Patience: restartWait, Cluster: s.Cluster})
}

// restore gives x the cluster and the old data, and runs it.
func (s *Store) restore(ctx context.Context, to Source, x *restorer) (err error) {
	if err := s.prepare(); err != nil {
		return err
	}
	if x.now, err = to.dialPatiently(); err != nil {
		return err
	}
	defer x.now.Close()
	// Before the old data is opened, which can take minutes.
	if x.done.Revision <= 0 {
		if x.done.Revision, err = x.now.Revision(ctx); err != nil {
			return err
		}
	}
	switch {
	case x.plan != nil: // of a preview; the cluster may have grown since
		if err := x.checkRoom(ctx); err != nil {
			return err
		}
		return x.write(ctx)
	case x.Request.FromHistory():
		x.old, err = x.now, x.now.Retry(ctx, func() error { return sameHistory(ctx, x.now, x.Request.Revision) })
	case x.Data == "" && x.Packed == nil:
		x.snapshot, x.oldRevision, err = s.extract(ctx, to.Reader, x.Request)
		if err == nil && x.Request.IsUndo() {
			x.undone, err = s.writesAfter(x.Request.Snapshot())
		}
	default: // only a server can apply a member's log
		past, err := s.past(ctx, x.RestoreJob)
		if err != nil {
			return err
		}
		return to.Reader.Reopen(ctx, past, to.Files, func(old *etcd.Client) error {
			x.old, x.done.NoLog = old, old.NoLog()
			return x.run(ctx)
		})
	}
	if err != nil {
		return err
	}
	return x.run(ctx)
}

// extract reads the keys that a request asks for from a snapshot of the store, and returns the snapshot's revision too.
func (s *Store) extract(ctx context.Context, reader etcd.Subprocess, request control.Restoring) (*etcd.KeyFile, int64, error) {
	known, err := s.find(request.Snapshot())
	if err != nil {
		return nil, 0, err
	}
	stored := filepath.Join(s.dir, known.Name+data)
	path, err := plain(ctx, stored, s.dir)
	if err != nil {
		return nil, 0, err
	}
	if path != stored {
		defer os.Remove(path)
	}
	if err := Room(s.dir, known.Size); err != nil {
		return nil, 0, err
	}
	keys, err := reader.ExtractKeys(ctx, path, request.Prefix, request.Revision, s.dir)
	return keys, known.Revision, err
}

// past says where a member's old data lies, if there is room to serve a copy of it.
func (s *Store) past(ctx context.Context, r RestoreJob) (past etcd.Rehearsal, err error) {
	past = etcd.Rehearsal{Data: r.Data, Scratch: filepath.Join(s.dir, "scratch"+part), Server: r.Server}
	if r.Packed != nil {
		past.Data = filepath.Join(s.dir, "outside"+part)
		// It is unpacked, and copied once more. Better to hear now that there is no room than after a slow card was
		// read.
		if err := Room(s.dir, 2*r.Size+logs); err != nil {
			return past, err
		}
		if err := unpackData(ctx, r.Packed, past.Data); err != nil {
			return past, err
		}
	}
	size, err := etcd.DatabaseSize(past.Data)
	if err != nil {
		return past, err
	}
	return past, Room(s.dir, size+logs)
}

// restorer carries out one restore, as of the cluster's revision in done.
type restorer struct {
	RestoreJob
	old, now    *etcd.Client
	snapshot    *etcd.KeyFile // the old data if old is nil
	plan        *plan         // nil: a check that keeps nothing
	oldRevision int64         // leases run out in the old data too, so it is read as of one revision
	dir         string        // for the plan
	endpoints   []string      // of now
	growth      growth
	undone      writeSet // of the restore that this one undoes; nil: it is not an undo
	saveUndo    func() error
	done        *control.Restored
	commits     []int64        // the sorted revisions of the transactions that were applied
	living      map[int64]bool // of the leases that keys in the cluster's history had
	note        *planNote      // nil: the plan is not stored
	resumed     bool           // the plan is that of an earlier attempt
	unsure      int            // the writes up to this one may have been made without an answer or a record
}

// run compares all keys, then takes the undo snapshot, then writes. This order is what makes a restore safe: a key is
// written only if it is unchanged since it was compared, so the snapshot in between has the value that is replaced.
func (x *restorer) run(ctx context.Context) (err error) {
	if x.Request.Revision > 0 {
		x.oldRevision = x.Request.Revision
	} else if x.old != nil {
		if x.oldRevision, err = x.old.Revision(ctx); err != nil {
			return err
		}
	}
	if x.Request.After > 0 && x.oldRevision <= 0 {
		return errors.New("--after needs the snapshot's revision, but the snapshot's metadata is damaged. Use " +
			"another snapshot")
	}
	if x.Request.Check && (!x.Request.Reuse || x.snapshot == nil) {
		return x.compare(ctx, func(etcd.Write) error { return nil })
	}
	if x.plan, err = newPlan(x.dir); err != nil {
		return err
	}
	if err := x.compare(ctx, x.plan.add); err != nil || x.Request.Check {
		return err
	}
	return x.write(ctx)
}

// reusable reports whether a check has left a plan that a restore can follow.
func (x *restorer) reusable() bool {
	if !x.Request.Check {
		// A real restore has already followed its plan.
		return false
	}
	if x.plan == nil || x.plan.writes <= 0 {
		// The check kept no plan, or found nothing to write.
		return false
	}
	if x.done.Refusal != "" {
		// The check found a reason to refuse the restore.
		return false
	}
	// A lease can expire at any time, so a plan that has looked one up may already be outdated.
	return len(x.living) == 0
}

// close frees the temporary files. Nobody reads them again, so errors do not matter.
func (x *restorer) close() {
	if x.plan != nil {
		_ = x.plan.close()
	}
	if x.snapshot != nil {
		_ = x.snapshot.Close()
	}
}

// write stores the plan and follows it.
func (x *restorer) write(ctx context.Context) error {
	if err := x.done.Err(); err != nil {
		return err
	}
	// A full cluster takes only deletions, and it may fill at any time before the plan is finished.
	if x.growth.puts && x.growth.deleted != (usage{}) {
		sorted, err := x.plan.deletionsFirst(x.dir)
		if err != nil {
			return err
		}
		_ = x.plan.close() // nobody reads it again
		x.plan = sorted
	}
	if x.plan.writes > 0 {
		if err := x.keep(ctx); err != nil {
			return err
		}
		if err := x.follow(ctx); err != nil {
			return err
		}
	}
	err := x.tellLeft(ctx)
	if errors.Is(err, etcd.ErrCompacted) {
		return nil // all writes are made; only the list of keys that clients changed meanwhile is cut short
	}
	return err
}

// expired reports whether a key of the cluster's history had a lease that has ended since. etcd keeps no history of
// leases, so its time is unknown, and without a lease a lock or a registration would stay for ever.
func (x *restorer) expired(ctx context.Context, d difference) (bool, error) {
	if x.Request.Revision <= 0 || d.old == nil || d.old.Lease == 0 {
		return false, nil
	}
	lives, asked := x.living[d.old.Lease]
	if !asked {
		var err error
		if lives, err = x.now.LeaseLives(ctx, d.old.Lease); err != nil {
			return false, err
		}
		x.living[d.old.Lease] = lives
	}
	return !lives, nil
}

// selects reports whether a difference is within the limits of --after, and of an undo. PostgreSQL's seal is never
// restored: see [restorer.breakSeal].
func (x *restorer) selects(d difference) bool {
	if string(told(d).Key) == decision.SealKey {
		return false
	}
	return told(d).After(x.Request.After) && (x.undone == nil || x.undone.caused(d))
}

// held reports whether the write would take a key from its lease. That lease is alive, because etcd deletes the keys of
// one that ends. Its client may rely on the key as a lock, or as proof that it is the leader.
func (x *restorer) held(d difference) bool {
	if d.now == nil || d.now.Lease == 0 || d.old != nil && d.old.Lease == d.now.Lease {
		return false
	}
	// A lease that the undo snapshot lacks was granted by the restore that is being undone.
	return x.undone == nil || x.snapshot.LeaseTime(d.now.Lease) > 0
}

// differences compares the old data with the cluster's keys.
func (x *restorer) differences(ctx context.Context, now iter.Seq2[etcd.Key, error]) iter.Seq2[difference, error] {
	// Data that ends before Request.After has changed nothing since. The keys that it lacks came later, and were not
	// deleted.
	if x.Request.After > 0 && x.oldRevision <= x.Request.After {
		return func(func(difference, error) bool) {}
	}
	if x.snapshot != nil {
		return differences(x.snapshot.Keys(ctx), now)
	}
	return differences(x.old.Keys(ctx, x.Request.Prefix, x.oldRevision), now)
}

// compare tells and counts every difference, and passes the write that would remove it to planned.
func (x *restorer) compare(ctx context.Context, planned func(etcd.Write) error) error {
	x.growth.pages = x.askPageSizes(ctx)
	read := x.now.LiveKeys
	if x.Request.Missing {
		read = x.now.LiveNames // a key that exists stays, whatever its value is
	}
	for d, err := range x.differences(ctx, read(ctx, x.Request.Prefix, x.done.Revision)) {
		if err != nil {
			return err
		}
		if d.now != nil && x.Request.Missing || !x.selects(d) {
			continue
		}
		if x.held(d) {
			x.done.Held++
			held := told(d)
			held.Held = true
			if err := x.tell(held); err != nil {
				return err
			}
			continue
		}
		if expired, err := x.expired(ctx, d); err != nil {
			return err
		} else if expired {
			x.done.Expired++
			continue
		}
		if err := x.tell(told(d)); err != nil {
			return err
		}
		x.count(d.write(), 1)
		if d.now != nil && d.now.Changed > x.done.Revision {
			x.done.Left++ // a compaction has moved the comparison to a later revision
		} else if err := planned(d.write()); err != nil {
			return err
		} else {
			x.growth.add(d)
		}
	}
	return x.checkRoom(ctx)
}

// count adds n writes like w to the result.
func (x *restorer) count(w etcd.Write, n int) {
	switch {
	case w.Delete:
		x.done.Removed += n
	case w.Seen == 0:
		x.done.Returned += n
	default:
		x.done.Changed += n
	}
}

// write turns the cluster's key into the old one.
func (d difference) write() etcd.Write {
	w := etcd.Write{Delete: d.old == nil}
	if d.now != nil {
		w.Key, w.Seen = d.now.Name, d.now.Changed
	} else {
		w.Gap = d.gap
	}
	if d.old != nil {
		w.Key, w.Value, w.Lease = d.old.Name, d.old.Value, d.old.Lease
	}
	return w
}

// follow takes the undo snapshot, unless an earlier attempt has, and makes the writes of the plan.
func (x *restorer) follow(ctx context.Context) error {
	if x.done.Saved == "" {
		if err := x.now.Retry(ctx, x.saveUndo); err != nil {
			return err
		}
		if x.note != nil {
			x.note.Saved = x.done.Saved
			_ = x.writeNote() // a resumption would take another snapshot
		}
	}
	return x.writePlan(ctx)
}

// expire counts a planned write as left out, because its lease has ended.
func (x *restorer) expire(w etcd.Write) {
	x.count(w, -1)
	x.done.Expired++
}

// copyLease reports whether the cluster has the lease afterwards.
func (x *restorer) copyLease(ctx context.Context, id int64) (lives bool, err error) {
	switch {
	case x.resumed:
		return x.resumedLease(ctx, id)
	case x.Request.FromHistory():
		return x.now.LeaseLives(ctx, id)
	case x.snapshot != nil:
		return true, x.now.EnsureLease(ctx, id, x.snapshot.LeaseTime(id))
	}
	return true, x.now.CopyLease(ctx, x.old, id)
}

// tell reports a difference, without its values if the request asks for that.
func (x *restorer) tell(d control.Difference) error {
	if x.Tell == nil {
		return nil
	}
	if x.Request.KeysOnly {
		d.Old, d.Now = d.Old[:0], d.Now[:0] // nil stays nil
	}
	return x.Tell(d)
}

func told(d difference) control.Difference {
	var t control.Difference
	if d.old != nil {
		t.Key, t.Old, t.OldRevision = d.old.Name, given(d.old.Value), d.old.Changed
	}
	if d.now != nil {
		t.Key, t.Now, t.NowRevision = d.now.Name, given(d.now.Value), d.now.Changed
	}
	return t
}

// given is a value that is there: an empty one is not null in JSON.
func given(value []byte) []byte {
	if value == nil {
		return []byte{}
	}
	return value
}
