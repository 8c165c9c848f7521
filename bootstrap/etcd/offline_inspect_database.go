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

// dbFacts is what the database says.
type dbFacts struct {
	size    int64
	members []Member // nil: not known
	inUse   bool
	taken   uint64 // the last entry of the log that it has taken in; 0: not known
	version string // of etcd, that the whole cluster had; "" not known
	why     string // what is damaged
}

// readDatabase reads the member list. A missing file is a size of 0. Errors are
// those of the disk; damage is in why.
func readDatabase(path string) (db dbFacts, err error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return dbFacts{}, nil
	}
	if err != nil {
		return dbFacts{}, err
	}
	if info.Size() == 0 {
		// bbolt would refuse it here and initialise it when etcd opens it.
		return dbFacts{why: "the database is empty"}, nil
	}
	db.size = info.Size()

	// bbolt answers damaged pages with panics, and a file shorter than it says
	// with SIGBUS, since it maps it: both must end as an answer, not as the end
	// of this process.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			db = dbFacts{size: info.Size(), why: fmt.Sprintf("the database cannot be read, and appears to be damaged: %v", p)}
			err = nil
		}
	}()
	b, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, Timeout: datafile.LockWait})
	switch {
	case errors.Is(err, berrors.ErrTimeout):
		db.inUse = true
		return db, nil
	case err != nil && datafile.Unreadable(err):
		return dbFacts{}, err
	case err != nil:
		db.why = fmt.Sprintf("the database cannot be opened: %v", err)
		return db, nil
	}
	defer b.Close()
	if err := b.View(db.read); err != nil {
		db.why, db.members = err.Error(), nil
	}
	return db, nil
}

func (db *dbFacts) read(tx *bolt.Tx) error {
	db.taken, db.version = datafile.AppliedIndex(tx), datafile.ClusterVersion(tx)
	if stored := datafile.StorageVersion(tx); Minor(stored) > max(Minor(Version()), Minor(db.version)) {
		db.version = stored
	}
	members, err := datafile.Members(tx)
	db.members = fromEtcdMembers(members)
	return err
}
