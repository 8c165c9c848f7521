package etcd

import (
	"cmp"
	"context"
	"fmt"

	"muster/bootstrap/etcd/internal/offline"
)

// Remaking holds the arguments of [Subprocess.Remake].
type Remaking struct {
	From     string // the data directory of a stopped member, which is only read; or
	Snapshot string // a snapshot file
	// Generation is the new cluster's generation, 2 or higher: see [Leap].
	Generation uint64
	// Least is the minimum offset of the new revision from the start of its generation. It must be below Leap.
	Least int64
	// Server describes the new member: Dir, which must not exist, Name, PeerURL, Token, certificates and memory.
	Server Config
	// AccessOff is the owner's last choice, which overrides the one in the data.
	AccessOff bool
	// Applications names those that have a working certificate.
	Applications []string
	// Revoked names those that were revoked after the snapshot. Their users and roles are removed.
	Revoked []string
	// The keys below DropPrefixes are dropped, except for KeepKeys.
	DropPrefixes, KeepKeys []string
	// KeepRolloutLock says that the rollout lock is not left over, but halts a change that may have killed a board.
	KeepRolloutLock bool
}

// leftovers leaves the holder's lease of the restart lock, which expires, and means nothing without that lock.
func (r Remaking) leftovers() offline.Leftovers {
	l := offline.Leftovers{Leases: []int64{int64(lockLease)}, Prefixes: r.DropPrefixes, Keep: r.KeepKeys}
	if !r.KeepRolloutLock {
		l.Leases = append(l.Leases, int64(rolloutLease))
	}
	return l
}

// Leap is the distance between the first revisions of two generations. Lost writes had higher revisions than the
// surviving data. Without the leap the new cluster would reuse those revisions, and watches would miss changes. At a
// hundred writes a second, a generation lasts three hundred years.
const Leap = 1_000_000_000_000

// Remake makes the data of a new cluster with one member, from a member whose cluster lost its quorum for good. It
// keeps every write that the old member has. etcd writes its database only every 100 ms, so the log is ahead of it. A
// server that listens only on loopback applies the rest of the log. Some of the last entries may never have been
// acknowledged. They are kept too, because no client has had an answer for them.
//
// The applications' leases, users and roles are kept. With TLS, access control is on unless the owner has turned it off.
// Revisions begin at the next multiple of [Leap], and history before that counts as compacted. Alarms and Muster's own
// locks are dropped, and a loose file is defragmented. A snapshot has no log, and is taken as it is. Remake returns the
// new revision. After an error Dir is incomplete and must be removed.
func (a Subprocess) Remake(ctx context.Context, r Remaking) (revision int64, err error) {
	made, err := a.RemakeRevisions(ctx, r)
	return made.First, err
}

// Remade holds the revisions on both sides of a recovery.
type Remade struct {
	Last  int64 // of the old data: later writes of the old cluster are lost
	First int64 // of the new cluster
	// Applied is Last without the rest of the log, which may never have been committed.
	Applied int64
}

// RemakeRevisions is Remake, and also returns the last revision of the old data.
func (a Subprocess) RemakeRevisions(ctx context.Context, r Remaking) (made Remade, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("cannot create a new cluster from %s: %w", cmp.Or(r.From, r.Snapshot), err)
		}
	}()
	c := r.Server
	var want Snapshot
	if r.Snapshot != "" {
		if want, err = a.ReadSnapshot(ctx, r.Snapshot); err == nil {
			_, err = a.runJob(ctx, c, job{Restore: r.Snapshot})
		}
	} else {
		var copied jobResult
		copied, err = a.runJob(ctx, c, job{Remake: r.From})
		want = copied.Snapshot
	}
	if err != nil {
		return made, err
	}
	// Free pages would count against the quota of the new member, and of each that copies its file.
	c.Token, c.Defragment = "", Loose(want.Size, want.InUse)
	c.Access = &AccessSetup{Recovering: true, Off: r.AccessOff, Applications: r.Applications, Revoked: r.Revoked}
	if err := a.serveOnce(ctx, c, func(string) error { return nil }); err != nil {
		return made, err
	}
	if err := a.sameKeys(ctx, c, want); err != nil {
		return made, err
	}
	raised, err := a.runJob(ctx, c, job{Raise: r.Generation, Least: r.Least, Leftovers: r.leftovers()})
	raised.Remade.Applied = want.Revision
	return raised.Remade, err
}
