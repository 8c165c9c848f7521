package snapshots

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"muster/bootstrap/etcd"
	"muster/internal/durable"
)

// Outside is an etcd data directory that no agent manages, such as one on a card in a reader. It is only read. The
// agent's account may lack access, so `agent salvage` packs the data and sends it over the control socket. The agent
// works on a copy, which it removes afterwards or at its next start.
type Outside struct {
	dir      string   // the member directory
	root     *os.Root // confines all paths to dir
	database *os.File // locked, so that no etcd starts on the data meanwhile
	size     int64    // of the database
	logs     []string // names of the log's files
	badLog   error    // why the log is left out
}

// The parts of a member directory that are read.
const (
	memberDir    = "member"
	databaseFile = "snap/db"
	logDir       = "wal"
)

const acceptedOutside = "specify an etcd data directory (one that contains member/snap/db) or its member subdirectory"

// OpenOutside opens a data directory, or the member directory in one. It fails if a running etcd holds the database's
// lock, because a copy of a live database would be corrupt.
func OpenOutside(dir string) (*Outside, error) {
	o := &Outside{dir: filepath.Clean(dir)}
	if info, err := os.Lstat(filepath.Join(dir, memberDir)); err == nil && info.IsDir() {
		o.dir = filepath.Join(dir, memberDir)
	}
	// os.OpenRoot would wait for the writer of a FIFO.
	if info, err := os.Stat(o.dir); err == nil && !info.IsDir() {
		return nil, fmt.Errorf("%s is not a directory; %s", o.dir, acceptedOutside)
	}
	var err error
	if o.root, err = os.OpenRoot(o.dir); err != nil {
		return nil, fmt.Errorf("cannot read etcd data: %w; %s", err, acceptedOutside)
	}
	if err := o.open(); err != nil {
		return nil, errors.Join(err, o.Close())
	}
	return o, nil
}

// findLogs lists the files of the log. The database is worth reading even if there are none.
func (o *Outside) findLogs() error {
	if _, err := o.root.Lstat(logDir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := o.check(logDir, fs.ModeDir); err != nil {
		return err
	}
	entries, err := fs.ReadDir(o.root.FS(), logDir)
	if err != nil {
		return fmt.Errorf("cannot read etcd data in %s: %w", o.dir, err)
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".wal") {
			o.logs = append(o.logs, path.Join(logDir, e.Name()))
		}
	}
	return nil
}

// dropBadLog leaves the log out if it has a bad sector. Pack would find that too late, with a part of the file sent.
// Other errors are left for Pack to report.
func (o *Outside) dropBadLog() {
	for _, name := range o.logs {
		if err := o.pack(tar.NewWriter(io.Discard), name); etcd.BadSector(err) {
			o.logs, o.badLog = nil, err
			return
		}
	}
}

// Warning says what the data may lack because it has no readable log, or returns "".
func (o *Outside) Warning() string {
	if o.badLog != nil {
		return "the raft log (WAL) of this data cannot be read, so the last writes may be missing: " + o.badLog.Error()
	}
	if len(o.logs) > 0 {
		return ""
	}
	return filepath.Join(o.dir, logDir) + " does not contain any WAL files, so the last writes may be missing. If " +
		"etcd ran with --wal-dir, copy the files from that directory into this one."
}

func (o *Outside) open() (err error) {
	if err := o.check(path.Dir(databaseFile), fs.ModeDir); err != nil {
		return err
	}
	if err := o.findLogs(); err != nil {
		return err
	}
	if o.database, o.size, err = o.file(databaseFile); err != nil {
		return err
	}
	err = unix.Flock(int(o.database.Fd()), unix.LOCK_SH|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return fmt.Errorf("a running etcd is using the data in %s. Stop it first", o.dir)
	}
	if err != nil {
		return fmt.Errorf("cannot lock %s: %w", o.database.Name(), err)
	}
	o.dropBadLog()
	return nil
}

// check fails unless name exists and has that file type. Links are refused, because they could lead to files that the
// owner did not name.
func (o *Outside) check(name string, kind fs.FileMode) error {
	info, err := o.root.Lstat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s does not look like etcd data, because %q is missing; %s", o.dir, name, acceptedOutside)
	case err != nil:
		return fmt.Errorf("cannot read etcd data in %s: %w", o.dir, err)
	case info.Mode().Type() != kind:
		return fmt.Errorf("refusing to read %s, because it is a symbolic link or a device. Replace it with a copy of "+
			"its target", filepath.Join(o.dir, name))
	}
	return nil
}

// file opens a regular file of the data and returns its size.
func (o *Outside) file(name string) (*os.File, int64, error) {
	if err := o.check(name, 0); err != nil {
		return nil, 0, err
	}
	f, err := o.root.Open(name)
	if err != nil {
		return nil, 0, fmt.Errorf("cannot read etcd data in %s: %w", o.dir, err)
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

// Size returns the size of the database in bytes.
func (o *Outside) Size() int64 { return o.size }

// Close releases the lock on the database.
func (o *Outside) Close() error {
	if o.database == nil {
		return o.root.Close()
	}
	return errors.Join(o.database.Close(), o.root.Close())
}

// Pack writes the database and then the log files as a tar stream.
func (o *Outside) Pack(w io.Writer) error {
	t := tar.NewWriter(w)
	for _, name := range slices.Concat([]string{databaseFile}, o.logs) {
		if err := o.pack(t, name); err != nil {
			return err
		}
	}
	return t.Close()
}

func (o *Outside) pack(t *tar.Writer, name string) error {
	f, size, err := o.file(name)
	if err != nil {
		return err
	}
	defer f.Close()
	err = t.WriteHeader(&tar.Header{Name: path.Join(memberDir, name), Size: size, Mode: 0o600})
	if err == nil {
		_, err = io.CopyN(t, f, size)
	}
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("%s was truncated while it was being read. Stop any program that writes to it, then try again", f.Name())
	}
	return err
}

// unpackData extracts the output of Pack into a new directory. A client of the control socket can send anything, so it
// accepts only regular files below the member directory that fit on the disk.
func unpackData(ctx context.Context, from io.Reader, dir string) error {
	for t := tar.NewReader(from); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			// Read to the end: only then is a later disconnect of the sender noticed.
			_, err = io.Copy(io.Discard, from)
			return err
		}
		if err != nil {
			return fmt.Errorf("the transfer of the etcd data to the agent was cut short, so nothing was salvaged: %w", err)
		}
		if h.Typeflag != tar.TypeReg || !filepath.IsLocal(h.Name) || path.Clean(h.Name) != h.Name ||
			!strings.HasPrefix(h.Name, memberDir+"/") {
			return fmt.Errorf("refusing to unpack %q: only regular files under %s are allowed", h.Name, memberDir)
		}
		if err := unpackFile(ctx, t, filepath.Join(dir, h.Name), h.Size); err != nil {
			return err
		}
	}
}

func unpackFile(ctx context.Context, from io.Reader, to string, size int64) error {
	if err := durable.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	if err := Room(filepath.Dir(to), size); err != nil {
		return err
	}
	return create(to, func(f *os.File) error { return fill(ctx, from, f) })
}
