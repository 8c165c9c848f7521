package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"muster/cmd/agent/internal/exit"
	"muster/internal/durable"
)

// claimPart reserves the name under which a snapshot is written until it is whole, and removes what a power cut or a
// kill has left there. A lock tells such a leftover from the file of a save that is still running. The lock is on a
// second file, because a snapshot that starts over creates its own file anew.
func claimPart(part string) (release func(), err error) {
	release, err = lockFile(part + ".lock")
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, exit.Fail("another command is already writing "+part,
			"wait for it to finish, or choose another name")
	}
	if err != nil {
		// Some network shares have no locks. Saves still exclude each other there, because each creates its file.
		if _, missing := os.Lstat(part); missing != nil {
			return func() {}, nil
		}
		return nil, exit.New(exit.Failed, fmt.Errorf("%s exists, and may belong to a running save: %w", part, err),
			"if no other save is running, remove "+part+" and run the command again")
	}
	if err := os.Remove(part); err != nil && !errors.Is(err, fs.ErrNotExist) {
		release()
		return nil, exit.New(exit.Failed, fmt.Errorf("cannot remove the leftover of an interrupted save: %w", err),
			"remove "+part+" yourself, or choose another name")
	}
	return release, nil
}

// lockFile creates and locks a file that unlock removes again. The directory may be writable for others, so it follows
// no link and writes nothing.
func lockFile(path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		if err != syscall.EWOULDBLOCK {
			_ = os.Remove(path) // nobody can use it
		}
		return nil, fmt.Errorf("cannot lock %s: %w", path, err)
	}
	locked, _ := f.Stat()
	if named, _ := os.Lstat(path); !os.SameFile(locked, named) {
		f.Close() // its holder has removed it since it was opened
		return nil, syscall.EWOULDBLOCK
	}
	return func() {
		// Syncing the snapshot has also stored this file's name, so a power cut would bring the file back.
		_ = durable.Remove(path) // the next save takes over a file that stays
		f.Close()
	}, nil
}
