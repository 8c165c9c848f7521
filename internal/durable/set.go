package durable

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// previous ends the second name that an old file has while ReplaceSet may still have to put it back.
const previous = ".old" + Temporary

// File is one of the files of [ReplaceSet].
type File struct {
	Name string
	Mode os.FileMode
	Fill Fill
}

// ReplaceSet writes files in dir that only work together, such as a certificate and its key. If one cannot be written,
// the old files stay. A power cut between two renames can still leave a mix of old and new files, each of them whole.
func ReplaceSet(dir string, files []File) error {
	if len(files) == 0 {
		return nil
	}
	defer func() {
		for _, f := range files {
			// The removals are synced, or a power cut would bring back an old key. If one fails, the next call repeats it.
			_ = Remove(filepath.Join(dir, f.Name+Temporary))
			_ = Remove(filepath.Join(dir, f.Name+previous))
		}
	}()
	for _, f := range files {
		if err := writeTemporary(filepath.Join(dir, f.Name+Temporary), f.Mode, f.Fill); err != nil {
			return err
		}
	}
	var undo []func() error
	for _, f := range files {
		path := filepath.Join(dir, f.Name)
		putBack := keepPrevious(path)
		if err := os.Rename(path+Temporary, path); err != nil {
			for _, putBack := range undo {
				err = errors.Join(err, putBack())
			}
			return errors.Join(err, syncName(path))
		}
		undo = append(undo, putBack)
	}
	return syncName(filepath.Join(dir, files[0].Name))
}

// keepPrevious returns a function that undoes the replacement of path. It uses a hard link, which needs no room on a
// full disk. On a file system without links, the function reports that the old file is lost.
func keepPrevious(path string) (putBack func() error) {
	_ = os.Remove(path + previous) // Link reports a leftover that stays
	switch err := os.Link(path, path+previous); {
	case errors.Is(err, fs.ErrNotExist):
		return func() error { return os.Remove(path) }
	case err != nil:
		return func() error { return fmt.Errorf("cannot put the old %s back: %w", path, err) }
	}
	return func() error { return os.Rename(path+previous, path) }
}
