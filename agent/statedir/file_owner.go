package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// Owner returns the user and the group of the state directory at path.
func Owner(path string) (uid, gid int, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, 0, fmt.Errorf("cannot access the state directory: %w", err)
	}
	stat := info.Sys().(*syscall.Stat_t)
	return int(stat.Uid), int(stat.Gid), nil
}

// GiveBack gives root's files in the state directory at path to the owner of that directory, whose agent could not use
// them. systemd does not: it looks no further if the directory itself has the right owner. It needs root, and no lock.
func GiveBack(path string) error {
	uid, gid, err := Owner(path)
	if err != nil || uid == 0 {
		return err
	}
	// The owner may change the tree meanwhile, and must not get a file from outside by a link of either kind.
	root, err := os.OpenRoot(path)
	if err != nil {
		return fmt.Errorf("cannot access the state directory: %w", err)
	}
	defer root.Close()
	err = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.IsDir() || entry.Type().IsRegular()) {
			err = giveFile(root, name, uid, gid)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // a running agent has removed it
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot change the owner of the files in %s to the directory's owner: %w", path, err)
	}
	return nil
}

func giveFile(root *os.Root, name string, uid, gid int) error {
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if stat := info.Sys().(*syscall.Stat_t); stat.Uid != 0 || !info.IsDir() && stat.Nlink > 1 {
		return nil
	}
	return errors.Join(f.Chown(uid, gid), f.Sync())
}
