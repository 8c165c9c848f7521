package statedir

import (
	"errors"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"muster/bootstrap"
)

// fewInodes is more files than an agent makes at its start. A write that fails frees its own again.
const fewInodes = 32

// Full reports whether the file system of path is known to have no room for an agent's files, and what it lacks.
func Full(path string) (bootstrap.Shortage, bool) {
	var disk syscall.Statfs_t
	if syscall.Statfs(path, &disk) != nil {
		return "", false
	}
	return exhausted(disk)
}

// VolumeOf describes the file system of path. The kernel answers from memory, so an idle disk stays idle.
func VolumeOf(path string) bootstrap.Volume {
	var disk syscall.Statfs_t
	if syscall.Statfs(path, &disk) != nil {
		return bootstrap.Volume{}
	}
	v := bootstrap.Volume{Size: int64(disk.Blocks) * int64(disk.Bsize), Free: int64(disk.Bavail) * int64(disk.Bsize)}
	v.Lacks, v.Full = exhausted(disk)
	v.ReadOnly = errors.Is(unix.Access(path, unix.W_OK), unix.EROFS)
	return v
}

// exhausted takes a total of zero for no limit, as btrfs has for inodes.
func exhausted(disk syscall.Statfs_t) (bootstrap.Shortage, bool) {
	switch {
	case disk.Blocks > 0 && disk.Bavail*uint64(disk.Bsize) < probeBytes:
		return "", true
	case disk.Files > 0 && disk.Ffree < fewInodes:
		return bootstrap.NoInodes, true
	}
	return "", false
}

// Shortage tells why a write found no room. It takes the error's text, which is all that etcd leaves.
func (d *Dir) Shortage(failure string) bootstrap.Shortage {
	switch {
	case strings.Contains(failure, syscall.EDQUOT.Error()):
		return bootstrap.OverQuota
	case strings.Contains(failure, syscall.EFBIG.Error()):
		return bootstrap.OverSizeLimit
	}
	lacks, _ := Full(d.path)
	return lacks
}
