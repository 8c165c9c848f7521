// Package durable makes changes to files survive a power cut. That takes several syncs in the right order, which
// callers should not have to repeat. When a function returns without an error, the file's content, name, owner and mode
// are on the disk.
//
// Use [Replace] for Muster's own files, [ReplaceSet] for files that only work together, [Create] and [Place] for files
// that the user names, and [FileSystems] for what another program has written.
package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Temporary ends the name under which Replace writes. A power cut may leave such a file.
const Temporary = ".tmp"

// Fill writes the content of a new file, and may set its owner.
type Fill func(*os.File) error

// Bytes fills a file with data.
func Bytes(data []byte) Fill {
	return func(f *os.File) error {
		_, err := f.Write(data)
		return err
	}
}

// Replace writes a file with exactly this mode. A power cut leaves the old file or the new one, whole. If only the
// last step fails, the new file is in place and the caller still gets an error.
func Replace(path string, mode os.FileMode, fill Fill) error {
	part := path + Temporary
	if err := writeTemporary(part, mode, fill); err != nil {
		return err
	}
	if err := os.Rename(part, path); err != nil {
		return errors.Join(err, os.Remove(part))
	}
	return syncName(path)
}

func writeTemporary(part string, mode os.FileMode, fill Fill) error {
	// A leftover may have another mode, or be a link.
	if err := os.Remove(part); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	// The umask may have cut the mode.
	return write(part, mode, func(f *os.File) error { return errors.Join(f.Chmod(mode), fill(f)) })
}

// Create writes a new file, under the umask. It fails if the path exists, even as a link, and removes a partly written
// file. A power cut before it returns may leave one.
func Create(path string, mode os.FileMode, fill Fill) error {
	if err := write(path, mode, fill); err != nil {
		return err
	}
	return syncName(path)
}

func write(path string, mode os.FileMode, fill Fill) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	if err = fill(f); err == nil {
		err = SyncFile(f)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// Place gives its name to a file that the caller has written under another.
func Place(part, path string) error {
	if err := Sync(part); err != nil {
		return err
	}
	return Rename(part, path)
}

// Rename renames a file or a directory.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	if filepath.Dir(from) == filepath.Dir(to) {
		return syncName(to)
	}
	return errors.Join(syncName(to), syncName(from))
}

// Remove removes a file or an empty directory, if there is one.
func Remove(path string) error {
	switch err := os.Remove(path); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return syncName(path)
}

// MkdirAll makes a directory and those above it that are missing, with this mode whatever the umask. It writes nothing
// if the directory exists.
func MkdirAll(dir string, mode os.FileMode) error {
	dir = filepath.Clean(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
		return os.MkdirAll(dir, mode) // for its error, if a file is in the way
	}
	if err := MkdirAll(filepath.Dir(dir), mode); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, mode); err != nil {
		return err
	}
	// Only if needed, because FAT refuses a change of mode.
	if info, err := os.Stat(dir); err == nil && mode&^info.Mode() != 0 {
		if err := os.Chmod(dir, info.Mode()|mode); err != nil {
			return err
		}
	}
	return Settle(dir)
}
