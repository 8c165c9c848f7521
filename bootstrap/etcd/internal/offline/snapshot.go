package offline

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"runtime/debug"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"muster/bootstrap/etcd/internal/datafile"
)

// ErrUnsound reports a file that is not a whole snapshot: cut short, changed since, or something else.
var ErrUnsound = errors.New("not a valid snapshot")

// Snapshot describes a snapshot file. It converts to etcd.Snapshot, which explains the fields.
type Snapshot struct {
	Size, InUse                  int64
	SHA256                       string
	Revision, Compacted, Changes int64
	Hash                         uint32
	AccessOff                    bool
	Term, Index                  uint64
}

// ReadSnapshot reads a snapshot file: its checksum, all pages, the history of all keys. It changes the file only to add
// a manifest that is not nil. Errors wrap ErrUnsound, or are the disk's. It may panic on damaged pages: a child process
// is for files that nobody vouches for.
func ReadSnapshot(path string, manifest []byte) (s Snapshot, err error) {
	if err := s.checkSum(path); err != nil {
		return Snapshot{}, err
	}
	if manifest != nil {
		if err := s.writeManifest(path, manifest); err != nil {
			return Snapshot{}, err
		}
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	b, err := bolt.Open(path, 0o400, &bolt.Options{ReadOnly: true, Timeout: datafile.LockWait})
	switch {
	case err != nil && datafile.Unreadable(err):
		return Snapshot{}, err
	case err != nil:
		return Snapshot{}, fmt.Errorf("%w: %w", ErrUnsound, err)
	}
	defer b.Close()
	err = b.View(func(tx *bolt.Tx) error {
		var damage error
		// The channel must be read to its end.
		for err := range tx.Check() {
			damage = cmp.Or(damage, err)
		}
		if damage != nil {
			return damage
		}
		s.AccessOff = !datafile.AuthEnabled(tx)
		s.Term, s.Index = datafile.AppliedTerm(tx), datafile.AppliedIndex(tx)
		return s.readKeys(tx, 0)
	})
	if err != nil {
		return Snapshot{}, fmt.Errorf("%w: %w", ErrUnsound, err)
	}
	s.InUse, _ = datafile.SizeInUse(path) // the file is sound, so its whole size can stand in
	return s, nil
}

// VerifyChecksum checks only the checksum of a snapshot file.
func VerifyChecksum(path string) error { return new(Snapshot).checkSum(path) }

// checkSum compares the database in a file with the SHA-256 behind it.
func (s *Snapshot) checkSum(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	// Pages are multiples of 512 bytes; etcdutl v3.7.5 tells a snapshot from a copied database in the same way.
	if s.Size = info.Size(); s.Size%512 != sha256.Size {
		return fmt.Errorf("%w: the file does not end with a checksum, so it is truncated or is some other kind of file",
			ErrUnsound)
	}
	h := sha256.New()
	if _, err := io.Copy(h, io.LimitReader(f, s.Size-sha256.Size)); err != nil {
		return err
	}
	want := make([]byte, sha256.Size)
	if _, err := io.ReadFull(f, want); err != nil {
		return err
	}
	if !bytes.Equal(h.Sum(nil), want) {
		return fmt.Errorf("%w: its checksum does not match, so it was damaged or modified after it was taken", ErrUnsound)
	}
	s.SHA256 = hex.EncodeToString(want)
	return nil
}

// readKeys takes in the history of all keys, and computes the hash as of a revision; 0: the newest.
func (s *Snapshot) readKeys(tx *bolt.Tx, at int64) error {
	meta, keys := tx.Bucket(schema.Meta.Name()), tx.Bucket(schema.Key.Name())
	if meta == nil || keys == nil {
		return errors.New("the file is not an etcd database")
	}
	s.Compacted, s.Revision = revisionIn(meta, schema.FinishedCompactKeyName), newestRevision(keys, meta)
	at = cmp.Or(at, s.Revision)
	old, err := replaced(keys, s.Compacted, at)
	if err != nil {
		return err
	}
	h := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	h.Write(schema.Key.Name())
	err = keys.ForEach(func(k, v []byte) error {
		s.Changes++
		is := mvcc.BytesToRev(k).Main
		if is > at || is == s.Compacted && mvcc.IsTombstone(k) || is <= s.Compacted && old[string(k)] {
			return nil
		}
		h.Write(k)
		h.Write(v)
		return nil
	})
	s.Hash = h.Sum32()
	return err
}

// newestRevision is that of the last change. Of a store that nobody wrote to it is 1. Compaction may have removed the
// last change, a deletion (v3.7.5 server/storage/mvcc/kvstore.go, restore).
func newestRevision(keys, meta *bolt.Bucket) int64 {
	newest := max(1, revisionIn(meta, schema.FinishedCompactKeyName), revisionIn(meta, schema.ScheduledCompactKeyName))
	if last, _ := keys.Cursor().Last(); last != nil {
		newest = max(newest, mvcc.BytesToRev(last).Main)
	}
	return newest
}

// replaced finds the changes, up to the last compaction, of keys that changed again after it and until a revision. etcd
// leaves them out of its hash, as long as there is any key at all (v3.7.5 server/storage/mvcc, hash.go and
// key_index.go, keep).
func replaced(keys *bolt.Bucket, compacted, at int64) (map[string]bool, error) {
	if compacted == 0 {
		return nil, nil
	}
	since, err := changedBetween(keys, compacted, at)
	if err != nil {
		return nil, err
	}
	live := false
	for _, there := range since {
		live = live || there
	}
	old, c := map[string]bool{}, keys.Cursor()
	for k, v := c.First(); k != nil && mvcc.BytesToRev(k).Main <= compacted; k, v = c.Next() {
		key, err := keyIn(v)
		if err != nil {
			return nil, err
		}
		if _, again := since[key]; again {
			old[string(k)] = true
		} else if !mvcc.IsTombstone(k) {
			live = true
		}
	}
	if !live {
		return nil, nil
	}
	return old, nil
}

// changedBetween finds the keys that changed after one revision and until another, and says whether each is still
// there.
func changedBetween(keys *bolt.Bucket, after, until int64) (map[keyDigest]bool, error) {
	changed, c := map[keyDigest]bool{}, keys.Cursor()
	from := mvcc.RevToBytes(mvcc.Revision{Main: after + 1}, mvcc.NewRevBytes())
	for k, v := c.Seek(from); k != nil && mvcc.BytesToRev(k).Main <= until; k, v = c.Next() {
		key, err := keyIn(v)
		if err != nil {
			return nil, err
		}
		changed[key] = !mvcc.IsTombstone(k)
	}
	return changed, nil
}

// keyDigest stands for a key's name in a map. A snapshot is read beside the running member, and a small board has no
// room for a second copy of all names.
type keyDigest [16]byte

func digestOf(name []byte) keyDigest {
	sum := sha256.Sum256(name)
	return keyDigest(sum[:])
}

func keyIn(value []byte) (keyDigest, error) {
	name, err := nameIn(value)
	return digestOf(name), err
}

// revisionIn reads a revision of the bucket meta; 0: it is not there.
func revisionIn(meta *bolt.Bucket, name []byte) int64 {
	if v := meta.Get(name); v != nil {
		return mvcc.BytesToRev(v).Main
	}
	return 0
}
