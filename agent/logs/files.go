package logs

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	// A run's file is renamed to its older one when it reaches maxFile. The cut file is empty, so that it fits on a full
	// disk.
	newer, older, cut = ".jsonl", ".older", ".cut"
	maxFile           = 128 << 10
)

// directory holds the files of the runs.
type directory string

func directoryIn(runDir string) directory { return directory(filepath.Join(runDir, "logs")) }

func (d directory) path(id runID, kind string) string {
	return filepath.Join(string(d), string(id)+kind)
}

// claim creates the directory, and locks it until the returned file is closed.
func (d directory) claim() (*os.File, error) {
	// The run directory gets the same mode as from the control socket, which comes later.
	if err := errors.Join(os.MkdirAll(filepath.Dir(string(d)), 0o755), os.MkdirAll(string(d), 0o750)); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(string(d), os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	if err := lockOwn(f); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", d, err), f.Close())
	}
	return f, nil
}

func lockOwn(dir *os.File) error {
	var stat syscall.Stat_t
	if err := syscall.Fstat(int(dir.Fd()), &stat); err != nil {
		return err
	}
	if int(stat.Uid) != os.Geteuid() { // the run directory may be shared, as /tmp is
		return errors.New("belongs to another user")
	}
	for tries := 10; ; tries-- { // a reader holds the lock for an instant
		err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return dir.Chmod(0o750) // the service's umask shuts the group out
		} else if tries == 0 {
			return err
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// claimed reports whether an agent is running. If that is unknown, it returns true.
func (d directory) claimed() bool {
	f, err := os.Open(string(d))
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	defer f.Close()
	return syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != nil
}

// read returns the runs, oldest first.
func (d directory) read() (runs []run, err error) {
	files, err := os.ReadDir(string(d))
	if err != nil {
		return nil, ignoreMissing(err)
	}
	for _, file := range files {
		id := runID(strings.TrimSuffix(file.Name(), filepath.Ext(file.Name())))
		if id.number() == 0 || slices.ContainsFunc(runs, func(r run) bool { return r.id == id }) {
			continue
		}
		// In this order, a rename between the reads repeats lines, which parse drops, and loses none.
		second, errSecond := os.ReadFile(d.path(id, newer))
		first, errFirst := os.ReadFile(d.path(id, older))
		if err := cmp.Or(ignoreMissing(errFirst), ignoreMissing(errSecond)); err != nil {
			return nil, err
		}
		_, errCut := os.Stat(d.path(id, cut))
		runs = append(runs, run{id: id, records: parse(slices.Concat(first, []byte("\n"), second)), cut: errCut == nil})
	}
	slices.SortFunc(runs, func(a, b run) int { return cmp.Compare(a.id.number(), b.id.number()) })
	return runs, nil
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// append adds records to a run's file.
func (d directory) append(id runID, records []record) error {
	if info, err := os.Stat(d.path(id, newer)); err == nil && info.Size() >= maxFile {
		// ext4 would write a file out at once if the rename replaced another.
		err := cmp.Or(ignoreMissing(os.Remove(d.path(id, older))), os.Rename(d.path(id, newer), d.path(id, older)))
		if err != nil {
			return err
		}
	}
	var text []byte
	for _, r := range records {
		line, err := json.Marshal(r)
		if err != nil {
			return err
		}
		text = append(append(text, '\n'), line...) // the newline comes first, to end a line that was cut off
	}
	return d.write(d.path(id, newer), text)
}

func (d directory) write(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o640)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Chmod(0o640), f.Close())
}

func (d directory) remove(id runID) {
	for _, kind := range []string{newer, older, cut} {
		_ = os.Remove(d.path(id, kind)) // the next run tries again
	}
}
