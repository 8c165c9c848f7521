package etcd

import (
	"go.etcd.io/etcd/server/v3/storage/datadir"

	"muster/bootstrap/etcd/internal/datafile"
)

// DatabasePath is etcd's database in a data directory.
func DatabasePath(dir string) string { return datadir.ToBackendFileName(dir) }

// DatabaseSize is how many bytes the database of a data directory has, 0 if there is none.
func DatabaseSize(dir string) (int64, error) { return datafile.FileSize(DatabasePath(dir)) }

// SizeInUse is UsedSize without the free pages. It reads all others.
func SizeInUse(dir string) (int64, error) { return datafile.SizeInUse(DatabasePath(dir)) }

// Loose reports whether a tenth of a database is free. Any other fits a quota of which its data takes 90 %.
func Loose(size, inUse int64) bool { return inUse > 0 && inUse < size/10*9 }

// UsedSize returns the size that etcd compares with its quota; the file is up to 16 MiB larger. It takes no lock, so it
// also works beside a server that waits for a quorum and answers nothing. It may be one transaction behind.
func UsedSize(dir string) (int64, error) { return datafile.UsedSize(DatabasePath(dir)) }
