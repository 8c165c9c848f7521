package datafile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"go.etcd.io/etcd/server/v3/storage/datadir"
)

// LogSize is how many bytes the log files of a data directory have.
func LogSize(dir string) (all int64, err error) {
	logs, err := os.ReadDir(datadir.ToWALDir(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	for _, entry := range logs {
		size, err := FileSize(filepath.Join(datadir.ToWALDir(dir), entry.Name()))
		if err != nil {
			return 0, err
		}
		all += size
	}
	return all, nil
}

// FileSize returns the size of a file, or 0 if it does not exist.
func FileSize(path string) (int64, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// SegmentBytes is the size of one file of the write-ahead log. etcd allocates
// the next one ahead: with its own 64 MB an empty member takes 128 MB of a small
// card, with 8 MB it takes 16.
const SegmentBytes = 8_000_000

// DefragmentedPrefix begins the name of a defragmentation's copy (v3.7.5 server/storage/backend/backend.go, defrag).
const DefragmentedPrefix = "db.tmp"

// Unreadable reports whether err is the disk's or the system's, not the content's.
func Unreadable(err error) bool {
	var path *fs.PathError
	var call *os.SyscallError
	var number syscall.Errno
	return errors.As(err, &path) || errors.As(err, &call) || errors.As(err, &number)
}
