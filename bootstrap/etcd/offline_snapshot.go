package etcd

import (
	"context"
	"errors"
	"fmt"

	"muster/bootstrap/etcd/internal/offline"
)

// ErrUnsound reports a file that is not a whole snapshot: cut short, changed since, or something else.
var ErrUnsound = offline.ErrUnsound

// Snapshot is what a snapshot file of etcd says about itself. Such a file is a member's database with its SHA-256
// behind it.
type Snapshot struct {
	Size      int64  `json:"size"`             // bytes of the file
	InUse     int64  `json:"in_use,omitempty"` // of those, the bytes that are not free pages; 0: unknown
	SHA256    string `json:"sha256"`           // of the database, hex
	Revision  int64  `json:"revision"`         // of the newest change
	Compacted int64  `json:"compacted"`        // the revision up to which history was removed; 0: never
	Changes   int64  `json:"changes"`          // that are still in the history
	Hash      uint32 `json:"hash"`             // what members say at Revision, if Compacted is theirs too: [Hash]
	// AccessOff says that access control was off.
	AccessOff bool `json:"access_off,omitempty"`
	// Term and Index name the last entry of the raft log that the database had applied; 0: unknown.
	Term  uint64 `json:"term,omitempty"`
	Index uint64 `json:"index,omitempty"`
}

// ReadSnapshot reads all of a snapshot file and does not change it. Errors wrap [ErrUnsound], or say why the file could
// not be read.
func (a Subprocess) ReadSnapshot(ctx context.Context, path string) (Snapshot, error) {
	s, err := a.snapshotJob(ctx, job{Snapshot: path})
	if err != nil {
		return Snapshot{}, fmt.Errorf("cannot read snapshot %s: %w", path, err)
	}
	return s, nil
}

func (a Subprocess) snapshotJob(ctx context.Context, j job) (Snapshot, error) {
	f, err := a.runJob(ctx, Config{}, j)
	switch death, died := errors.AsType[jobExitError](err); {
	case died && diedOfDamage(death.Exit):
		err = fmt.Errorf("%w: %s", ErrUnsound, death.LastWords)
	case f.Why != "":
		err = fmt.Errorf("%w: %s", ErrUnsound, f.Why)
	}
	return f.Snapshot, err
}

// SealSnapshot stores a manifest in a snapshot file, in place of an earlier one, and renews the file's checksum. A
// file whose checksum does not fit is left alone. After any other error the file must be removed.
// It returns what ReadSnapshot would, without verifying the checksum that it has just computed.
func (a Subprocess) SealSnapshot(ctx context.Context, path string, manifest []byte) (Snapshot, error) {
	s, err := a.snapshotJob(ctx, job{Snapshot: path, Manifest: manifest})
	if err != nil {
		return Snapshot{}, fmt.Errorf("cannot add the fleet's metadata to snapshot %s: %w", path, err)
	}
	return s, nil
}

// ReadManifest returns the manifest of a snapshot file, or nil if it has none. It reads in this process, so
// [Subprocess.ReadSnapshot] must have found the file sound.
func ReadManifest(path string) (manifest []byte, err error) { return offline.ReadManifest(path) }
