package etcd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"

	bolt "go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"muster/bootstrap/etcd/internal/datafile"
)

// databaseInfo is what the database says.
type databaseInfo struct {
	size    int64
	members []Member // nil: not known
	inUse   bool
	applied uint64 // the last entry of the log that it has applied; 0: not known
	version string // of etcd, that the whole cluster had; "" not known
	damage  string // what is damaged
}

// readDatabase reads the member list. A missing file is a size of 0. Errors are
// those of the disk; damage is in the result.
func readDatabase(path string) (db databaseInfo, err error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return databaseInfo{}, nil
	}
	if err != nil {
		return databaseInfo{}, err
	}
	if info.Size() == 0 {
		// bbolt would refuse it here and initialise it when etcd opens it.
		return databaseInfo{damage: "the database is empty"}, nil
	}
	db.size = info.Size()

	// bbolt answers damaged pages with panics, and a file shorter than it says
	// with SIGBUS, since it maps it: both must end as an answer, not as the end
	// of this process.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			db = databaseInfo{size: info.Size(),
				damage: fmt.Sprintf("the database cannot be read, and appears to be damaged: %v", p)}
			err = nil
		}
	}()
	b, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, Timeout: datafile.LockWait})
	switch {
	case errors.Is(err, berrors.ErrTimeout):
		db.inUse = true
		return db, nil
	case err != nil && datafile.Unreadable(err):
		return databaseInfo{}, err
	case err != nil:
		db.damage = fmt.Sprintf("the database cannot be opened: %v", err)
		return db, nil
	}
	defer b.Close()
	if err := b.View(db.read); err != nil {
		db.damage, db.members = err.Error(), nil
	}
	return db, nil
}

func (db *databaseInfo) read(tx *bolt.Tx) error {
	db.applied, db.version = datafile.AppliedIndex(tx), datafile.ClusterVersion(tx)
	if stored := datafile.StorageVersion(tx); Minor(stored) > max(Minor(Version()), Minor(db.version)) {
		db.version = stored
	}
	members, err := datafile.Members(tx)
	db.members = fromEtcdMembers(members)
	return err
}
