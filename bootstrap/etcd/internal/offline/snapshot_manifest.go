package offline

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	bolt "go.etcd.io/bbolt"

	"muster/bootstrap/etcd/internal/datafile"
)

// The manifest is a record of the agent's inside a snapshot file. It has a bbolt bucket of its own, which etcd and
// etcdutl ignore: clients never see it, and it is no part of the hash of the keys.
const (
	manifestBucket = "muster"
	manifestKey    = "manifest"
)

// writeManifest changes a file that checkSum has passed.
func (s *Snapshot) writeManifest(path string, manifest []byte) error {
	if err := os.Truncate(path, s.Size-sha256.Size); err != nil {
		return err
	}
	options, used := datafile.Writable(), int64(0)
	// The caller syncs the file if it is kept.
	options.NoSync, options.NoGrowSync = true, true
	err := datafile.WithDatabase(path, options, func(b *bolt.DB) error {
		err := b.Update(func(tx *bolt.Tx) error {
			bucket, err := tx.CreateBucketIfNotExists([]byte(manifestBucket))
			if err != nil {
				return err
			}
			return bucket.Put([]byte(manifestKey), manifest)
		})
		return errors.Join(err, b.View(func(tx *bolt.Tx) error {
			used = tx.Size()
			return nil
		}))
	})
	if err != nil {
		return err
	}
	return s.appendSum(path, used)
}

// appendSum cuts a database file to the pages in use, and writes their SHA-256 behind them, as etcd does.
func (s *Snapshot) appendSum(path string, size int64) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	sum := sha256.New()
	if err = f.Truncate(size); err == nil {
		_, err = io.Copy(sum, f)
	}
	if err == nil {
		_, err = f.Write(sum.Sum(nil))
	}
	s.Size, s.SHA256 = size+sha256.Size, hex.EncodeToString(sum.Sum(nil))
	return errors.Join(err, f.Close())
}

// ReadManifest returns the manifest of a file that [ReadSnapshot] has accepted, or nil if it has none.
func ReadManifest(path string) (manifest []byte, err error) {
	err = datafile.View(path, datafile.LockWait, func(tx *bolt.Tx) error {
		manifest = bytes.Clone(datafile.Value(tx, []byte(manifestBucket), []byte(manifestKey)))
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read the fleet's metadata in snapshot %s: %w", path, err)
	}
	return manifest, nil
}

// dropManifest removes the manifest from restored data. Otherwise `etcdctl snapshot save` would pass on an outdated
// one.
func dropManifest(tx *bolt.Tx) error {
	if tx.Bucket([]byte(manifestBucket)) == nil {
		return nil
	}
	return tx.DeleteBucket([]byte(manifestBucket))
}
