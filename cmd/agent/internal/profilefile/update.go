package profilefile

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"muster/cmd/agent/internal/cli"
	"muster/internal/durable"
	"muster/profiles"
)

// Update edits a profile on this computer, and keeps its mode, its owner and the links to it. It reports whether the
// edit changes anything. With dryRun, nothing is written.
func Update(path string, dryRun bool, edit func([]byte) ([]byte, error)) (changed bool, err error) {
	if path == cli.StandardStream || strings.HasPrefix(path, "/dev/fd/") || path == "/dev/stdin" {
		return false, errors.New("it is not a file")
	}
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return false, err
	}
	old, err := profiles.Read(path)
	if err != nil {
		return false, err
	}
	text, err := edit(old)
	if err != nil || bytes.Equal(text, old) {
		return false, err
	}
	if dryRun {
		return true, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return false, err
	}
	stat := info.Sys().(*syscall.Stat_t)
	if stat.Nlink > 1 {
		return true, overwrite(path, text)
	}
	return true, durable.Replace(path, info.Mode().Perm(), func(f *os.File) error {
		var own syscall.Stat_t
		if syscall.Fstat(int(f.Fd()), &own) != nil || own.Uid != stat.Uid || own.Gid != stat.Gid {
			if err := f.Chown(int(stat.Uid), int(stat.Gid)); err != nil {
				return err
			}
		}
		return durable.Bytes(text)(f)
	})
}

// overwrite is for a file with several names, which a new file would separate. It may be the only copy of the fleet's
// secret, so it is never emptied.
func overwrite(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	if _, err = f.Write(text); err == nil {
		err = f.Truncate(int64(len(text)))
	}
	return errors.Join(err, durable.SyncFile(f), f.Close())
}
