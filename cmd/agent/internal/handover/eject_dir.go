package handover

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"muster/agent/adopting"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/exit"
	"muster/internal/durable"
	"muster/profiles"
)

// smallFiles is more than the certificates, the unit and etcd.env take together.
const smallFiles = 64 << 10

// CheckEjectDir fails if an eject would replace somebody else's files in dir, or cannot write its own there. It runs
// while the member still does, because a failure after that leaves the member down.
func CheckEjectDir(stateDir, dir string, p *profiles.Profile) error {
	if path := adopting.ForeignFile(dir, p); path != "" {
		return exit.Usage("choose another directory with --out, or move that away", "%s already exists, and is not "+
			"from an earlier eject", path)
	}
	if err := checkRoom(filepath.Join(stateDir, "etcd"), dir); err != nil {
		return exit.New(exit.Failed, fmt.Errorf("cannot eject to %s: %w", dir, err),
			"nothing was changed. Make room there, or choose another directory with --out")
	}
	return nil
}

// checkRoom tries a write where dir will be. On another file system, it also requires room for a copy of the data.
func checkRoom(data, dir string) error {
	var at, from syscall.Stat_t
	for errors.Is(syscall.Stat(dir, &at), fs.ErrNotExist) {
		dir = filepath.Dir(dir)
	}
	if err := tryWrite(dir); err != nil {
		return err
	}
	if syscall.Stat(data, &from) != nil || from.Dev == at.Dev { // Eject reports data that is missing
		return nil
	}
	free, err := statedir.FreeSpace(dir)
	if err != nil {
		return err
	}
	if need := sizeOf(data) + smallFiles; free < need {
		return fmt.Errorf("copying the data needs %d MiB, but only %d MiB are free", need>>20+1, free>>20)
	}
	return nil
}

func tryWrite(dir string) error {
	f, err := os.CreateTemp(dir, "muster-eject-*"+durable.Temporary)
	if err != nil {
		return err
	}
	_, err = f.Write(make([]byte, smallFiles))
	return errors.Join(err, f.Close(), os.Remove(f.Name()))
}

// sizeOf adds up the files below dir. It skips those that a running etcd removes meanwhile.
func sizeOf(dir string) (size int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}
