package snapshots

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/internal/wholefile"
)

// written ends the name of the file beside an undo snapshot that lists the writes of its restore.
const written = ".written"

// writeList is the content of that file. It has digests, because the writes can be larger than a board's memory.
type writeList struct {
	Digests []byte `json:"digests"`
}

const digestSize = 8 // bytes

// digestOf identifies a key together with the state in which a write leaves it.
func digestOf(w etcd.Write) uint64 {
	h := sha256.New()
	fmt.Fprintln(h, w.Delete, w.Lease, len(w.Key))
	h.Write(w.Key)
	h.Write(w.Value)
	return binary.BigEndian.Uint64(h.Sum(nil))
}

// undoSnapshotFunc returns the function that takes the undo snapshot of x.
func (s *Store) undoSnapshotFunc(ctx context.Context, to Source, x *restorer) func() error {
	return func() error {
		to.Kind = control.SnapshotSafety
		source := x.Request.Snapshot() // the owner may have to repeat the restore
		saved, err := s.add(ctx, to, source)
		if err != nil {
			return err
		}
		// A board without a schedule prunes nowhere else. A failure is no reason to keep the owner from the data.
		_ = s.prune(saved.Cluster, source)
		if err := s.listWrites(saved.Name, x.plan); err != nil {
			return err
		}
		x.done.Saved, x.done.Undo = saved.Name, s.undoSource(saved.Name)
		if x.Unfinished.Saved != nil {
			x.Unfinished.Saved(saved, x.Request.Prefix)
		}
		return nil
	}
}

// listWrites records the writes that follow an undo snapshot.
func (s *Store) listWrites(snapshot string, p *plan) error {
	list := writeList{Digests: make([]byte, 0, digestSize*p.writes)}
	for batch, err := range p.batches() {
		if err != nil {
			return err
		}
		for _, w := range batch {
			list.Digests = binary.BigEndian.AppendUint64(list.Digests, digestOf(w))
		}
	}
	return wholefile.WriteSealed(wholefile.Private(), filepath.Join(s.dir, snapshot+written), list)
}

// undoSource returns the source that undoes the restore after a snapshot, or "" if the snapshot has no .written file.
func (s *Store) undoSource(snapshot string) string {
	if !wholefile.Exists(filepath.Join(s.dir, snapshot+written)) {
		return ""
	}
	return snapshot + control.UndoSuffix
}

// writeSet holds the sorted digests of a restore's writes.
type writeSet []uint64

// writesAfter reads what listWrites has recorded.
func (s *Store) writesAfter(snapshot string) (writeSet, error) {
	var list writeList
	err := wholefile.ReadSealed(filepath.Join(s.dir, snapshot+written), &list)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is nothing to undo, because this board has no record of a restore that followed "+
			"snapshot %s. To undo a restore, run the command that it printed when it finished", snapshot)
	}
	if err == nil && len(list.Digests)%digestSize != 0 {
		err = errors.New("the file is truncated")
	}
	if err != nil {
		return nil, fmt.Errorf("cannot undo the restore, because the list of keys that it changed cannot be read: "+
			"%w. Snapshot %s has the data from before that restore. Restore that snapshot instead, with --prefix to "+
			"select the keys that you want back. This also reverts later changes to those keys", err, snapshot)
	}
	set := make(writeSet, 0, len(list.Digests)/digestSize)
	for digest := range slices.Chunk(list.Digests, digestSize) {
		set = append(set, binary.BigEndian.Uint64(digest))
	}
	slices.Sort(set)
	return set, nil
}

// caused reports whether the cluster's key is as one of the writes has left it.
func (s writeSet) caused(d difference) bool {
	_, found := slices.BinarySearch(s, digestOf(difference{old: d.now, now: d.old}.write()))
	return found
}
