package placing

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"muster/agent/statedir"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// The suffixes of a snapshot on the boot partition. muster-profile.service runs for both.
const (
	// Imported marks a snapshot or a profile that has been copied once, so that it is not used again. The copy may be
	// gone.
	Imported = ".imported"
	// erasing marks a snapshot whose copy has been verified. It may be partly overwritten already.
	erasing = ".erasing"
)

// Erased is a snapshot that has been erased from the boot partition.
type Erased struct {
	File string
	Copy string // the private copy; "" if this call only finished an interrupted erasure
}

// EraseImported erases the snapshots that [RestoreFromBoot] has taken from the boot partition below root, where every
// account can read them. That includes those which earlier versions have left there. A snapshot is erased only once
// configDir has an identical copy of it. After a kill or a power cut anywhere, the next call finishes.
func EraseImported(configDir, root string) (done []Erased, err error) {
	var failed []error
	for _, folder := range bootFolders(root) {
		list, err := os.ReadDir(folder)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			failed = append(failed, err)
		}
		for _, e := range list {
			file := Erased{File: filepath.Join(folder, e.Name())}
			switch {
			case !e.Type().IsRegular():
				continue // a link leads to a file of the owner's, which is not on the boot partition
			case isRestoreName(e.Name(), erasing):
				err = erase(file.File)
			case isRestoreName(e.Name(), Imported):
				file.Copy, err = secureAndErase(configDir, file.File)
			default:
				continue
			}
			if err != nil {
				failed = append(failed, NotErased(file.File, err))
				continue
			}
			done = append(done, file)
		}
	}
	return done, errors.Join(failed...)
}

// NotErased is the error about a snapshot that stays on the boot partition.
func NotErased(file string, why error) error {
	return fmt.Errorf("the snapshot %s could not be erased, so every account on this board may be able to read its "+
		"data: %w", file, why)
}

func isRestoreName(name, suffix string) bool {
	return slices.ContainsFunc(RestoreNames, func(n string) bool { return strings.EqualFold(name, n+suffix) })
}

// secureAndErase makes sure that a snapshot has a private copy, erases the snapshot, and returns the copy's path.
func secureAndErase(configDir, file string) (private string, err error) {
	if memory := statedir.InMemory(configDir); memory != "" && statedir.InMemory(file) == "" {
		return "", fmt.Errorf("a copy in %s would not survive a power cut, because that directory is in memory (%s)",
			configDir, memory)
	}
	if private, err = privateCopy(configDir, file); err != nil {
		return "", err
	}
	// Without the new name, a half-erased file would pass for a snapshot that has no copy.
	marked := file[:len(file)-len(Imported)] + erasing
	if err := wholefile.Rename(file, marked); err != nil {
		return "", err
	}
	return private, erase(marked)
}

// privateCopy returns a file in configDir that is on the disk, and has the same content as file. If the owner has removed
// or replaced the first copy, it makes another under a name from which no cluster is created.
func privateCopy(configDir, file string) (string, error) {
	sum, err := contentSum(file)
	if err != nil {
		return "", err
	}
	kept := keptPath(configDir, sum)
	for _, path := range []string{RestoreFile(configDir), kept} {
		if isCopy(path, sum) {
			return path, durable.Settle(path)
		}
	}
	if err := errors.Join(makeConfigDir(configDir), copyFor(wholefile.Private(), file, kept)); err != nil {
		return "", err
	}
	if !isCopy(kept, sum) {
		return "", fmt.Errorf("its copy %s has different content, so the disk may be faulty", kept)
	}
	return kept, nil
}

// isCopy reports whether a file has this content. A symbolic link is no copy, because it may lead to the original.
func isCopy(path, sum string) bool {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	own, err := contentSum(path)
	return err == nil && own == sum
}

// erase overwrites a file in the very blocks in which it lies, waits for the disk, and removes it.
func erase(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err == nil && info.Sys().(*syscall.Stat_t).Nlink <= 1 { // another name of the file may be the copy
		_, err = io.CopyN(f, zeros{}, info.Size())
	}
	if err := errors.Join(err, durable.SyncFile(f), f.Close()); err != nil {
		return err
	}
	return durable.Remove(path)
}

// zeros is an endless stream of zero bytes.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}
