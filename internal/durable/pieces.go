package durable

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"muster/internal/linux"
)

// A card of 3 MB/s writes one piece within a raft heartbeat.
const piece = 256 << 10

// SyncFile is f.Sync, but writes a large file out in pieces. One fsync would queue the whole file, and etcd's log on
// the same card would wait behind it.
func SyncFile(f *os.File) error {
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
		err := writeOutPieces(info.Size(), func(offset int64) error { return linux.WriteOut(f, offset, piece) })
		if err != nil {
			return &fs.PathError{Op: "sync", Path: f.Name(), Err: err}
		}
	}
	return syncOrPlain(f.Sync, func() error { return os.NewSyscallError("fsync", syscall.Fsync(int(f.Fd()))) })
}

// syncOrPlain falls back to the plain fsync. On macOS, Go asks for a full sync, which FAT and exFAT may answer with
// ENOTTY (restic/restic#4016). Go itself falls back only after ENOTSUP.
func syncOrPlain(full, plain func() error) error {
	if err := full(); !errors.Is(err, syscall.ENOTTY) {
		return err
	}
	return plain()
}

// writeOutPieces leaves the last piece to fsync, and all of them if the system or a sandbox refuses the call. Any other
// error counts, because the kernel reports a failed write only once.
func writeOutPieces(size int64, writeOut func(offset int64) error) error {
	for offset := int64(0); offset+piece < size; offset += piece {
		switch err := writeOut(offset); {
		case unsupported(err), offset == 0 && errors.Is(err, syscall.EPERM):
			return nil
		case err != nil && !errors.Is(err, syscall.EINTR):
			return err
		}
	}
	return nil
}
