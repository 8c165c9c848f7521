package etcd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"go.etcd.io/etcd/server/v3/storage/datadir"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/datafile"
)

// Data is what a look at a data directory found.
type Data struct {
	State bootstrap.DiskState
	// Why tells what is damaged, or why the database could not be looked into.
	Why string
	// ClusterID and MemberID are the ones in the log; empty if it has none that
	// can be read.
	ClusterID, MemberID string
	// Members are the ones the database lists, nil if that is not known. The log
	// may hold later changes; only a live quorum knows the membership.
	Members []Member
	// Version is the version of etcd that the whole cluster had, such as "3.7.0"; "" if the database does not say it. A
	// member that starts with a newer one may change the data so that the older one cannot read it any more.
	Version string
	// Torn says that the last record of the log is incomplete.
	Torn bool
	// InUse says that a running server holds the database; Members are not known.
	InUse bool
	// Unlogged says, of damaged data, that there is no log and the database cannot
	// be read: either the log was lost, or a first start was cut off while it made
	// the database. Only who began that start can tell.
	Unlogged bool
	// Log is the end of the log and the last term in it; zero if it cannot be read to
	// its end. What is torn off there was never acknowledged.
	Log bootstrap.LogPosition
	// History is where the log stands among the eras of its cluster; zero if Log is.
	History bootstrap.History
	// Size is the number of bytes in all files that count.
	Size int64
}

// inspectWith is [Subprocess.Inspect] with a way to read the database.
func inspectWith(dir string, beside []string, read func(path string) (databaseInfo, error)) (Data, error) {
	d, err := inspect(dir, beside, read)
	if err != nil {
		return Data{}, fmt.Errorf("cannot inspect %s: %w", dir, err)
	}
	return d, nil
}

func inspect(dir string, beside []string, read func(path string) (databaseInfo, error)) (Data, error) {
	var d Data
	files, err := countFiles(dir, beside, &d.Size)
	if err != nil {
		return d, err
	}
	if files == 0 {
		d.State = bootstrap.DiskEmpty
		return d, nil
	}
	log, err := datafile.ReadLog(datadir.ToWALDir(dir))
	if err != nil {
		return d, err
	}
	var db databaseInfo
	// No process is started for nothing.
	path := datadir.ToBackendFileName(dir)
	if _, missing := os.Lstat(path); !errors.Is(missing, fs.ErrNotExist) {
		if db, err = read(path); err != nil {
			return d, err
		}
	}
	if !log.Exists && db.inUse {
		return d, errors.New("the database is in use, and there is no raft log yet, so etcd is probably still starting")
	}
	d.ClusterID, d.MemberID, d.Torn = log.Cluster, log.Member, log.Torn
	d.Log, d.Members, d.InUse, d.Version = log.End, db.members, db.inUse, db.version
	d.History = log.History(db.applied)
	d.State, d.Why = diskStateOf(log, db)
	d.Unlogged = !log.Exists && log.Damage == "" && db.damage != ""
	return d, nil
}

// diskStateOf is the table of what etcd v3.7.5 does with a directory at its start.
func diskStateOf(log datafile.Log, db databaseInfo) (bootstrap.DiskState, string) {
	switch {
	case log.Damage != "":
		return bootstrap.DiskDamaged, log.Damage
	case !log.Exists && db.damage != "":
		// Whether there ever was a log cannot be told any more.
		return bootstrap.DiskDamaged, "the raft log is missing, and " + db.damage
	case !log.Exists && len(db.members) > 0:
		return bootstrap.DiskDamaged, "the raft log is missing, although the database lists members"
	case !log.Exists:
		return bootstrap.DiskUnborn, ""
	case db.size == 0 && log.Snapshots:
		// Without a snapshot the log is replayed from its beginning.
		return bootstrap.DiskDamaged, "the database is missing or empty, and cannot be rebuilt because the raft log " +
			"starts at a snapshot"
	case db.size > 0 && db.damage != "":
		return bootstrap.DiskDamaged, db.damage
	case db.applied > log.End.Index && log.End.Index > 0:
		// etcd starts all the same, and passes over new entries until it is as far again (v3.7.5 server/etcdserver/
		// server.go, applyEntryNormal): they would be acknowledged and lost.
		return bootstrap.DiskDamaged, fmt.Sprintf("the raft log is truncated: it ends at entry %d, but the database "+
			"has applied entry %d", log.End.Index, db.applied)
	case db.inUse:
		return bootstrap.DiskMember, "the database is in use"
	default:
		return bootstrap.DiskMember, ""
	}
}

// countFiles counts the files below dir but those beside. A missing dir has none; a dir that cannot
// be read is an error, and so is anything in it: unknown is not absent.
func countFiles(dir string, beside []string, size *int64) (files int, err error) {
	err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			// Files come and go while a server runs; the top must be seen missing by
			// itself.
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			return err
		}
		if e.IsDir() {
			return nil
		}
		if path == dir {
			return &fs.PathError{Op: "read", Path: dir, Err: syscall.ENOTDIR}
		}
		if filepath.Dir(path) == filepath.Clean(dir) && slices.Contains(beside, e.Name()) {
			return nil
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		files++
		*size += info.Size()
		return nil
	})
	return files, err
}

// BadSector reports whether a file was opened, and the disk then failed to deliver its content.
func BadSector(err error) bool {
	path, ok := errors.AsType[*fs.PathError](err)
	return ok && path.Op == "read" && errors.Is(path, syscall.EIO)
}

// LastEntry is the last entry in the log of a member, whether that runs or not: with its own term, and not committed
// perhaps. It is zero if there is none. Mostly only the newest file is read: expect the time that the card needs for up
// to 64 MB.
func LastEntry(dir string) (bootstrap.LogPosition, error) { return datafile.LastEntry(dir) }
