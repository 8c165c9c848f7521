package snapshots

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/internal/regular"
	"muster/internal/wholefile"
)

// ErrChanged reports a kept snapshot that is not what was taken.
var ErrChanged = errors.New("the snapshot file has changed since it was taken")

// Verify reads all of a kept snapshot again and compares it with what was known when it was taken. It notes
// whether the file is damaged.
func (s *Store) Verify(ctx context.Context, name string, reader etcd.Subprocess) (control.Snapshot, error) {
	if err := s.lock(ctx); err != nil {
		return control.Snapshot{}, err
	}
	defer s.unlock()
	known, err := s.find(name)
	if err != nil {
		return control.Snapshot{}, err
	}
	read, err := s.reread(ctx, known, reader)
	damaged := errors.Is(err, etcd.ErrUnsound) || errors.Is(err, ErrChanged)
	if known.SHA256 == "" || err != nil && !damaged {
		return known, err // such an error says nothing about the file
	}
	// A stored .json record may not name the last entry of the log.
	incomplete := !damaged && known.Index != read.Index
	if incomplete {
		known.Term, known.Index = read.Term, read.Index
	}
	if incomplete || damaged != known.Damaged {
		known.Damaged = damaged
		err = errors.Join(err, wholefile.WriteSealed(wholefile.Private(), filepath.Join(s.dir, name+fact), known))
	}
	return known, err
}

func (s *Store) reread(ctx context.Context, known control.Snapshot, reader etcd.Subprocess) (etcd.Snapshot, error) {
	read, err := ReadFile(ctx, filepath.Join(s.dir, known.Name+data), s.dir, reader)
	if err != nil {
		return read, err
	}
	if known.SHA256 == "" {
		return read, problem.SnapshotUnproved.Remedy().For(
			fmt.Errorf("cannot verify snapshot %s, because the metadata with its checksum is unreadable", known.Name))
	}
	if known.SHA256 != read.SHA256 || known.Hash != read.Hash || known.Revision != read.Revision {
		return read, fmt.Errorf("%w: the file holds revision %d with hash %d, but revision %d with hash %d was recorded "+
			"for %s. Do not restore from this file",
			ErrChanged, read.Revision, read.Hash, known.Revision, known.Hash, known.Name)
	}
	return read, nil
}

func (s *Store) find(name string) (control.Snapshot, error) {
	list, err := s.List()
	if err != nil {
		return control.Snapshot{}, err
	}
	for _, known := range list {
		if known.Name == name {
			return known, nil
		}
	}
	return control.Snapshot{}, noSuch(name)
}

// Unpacked calls f with the path of a kept snapshot as etcd's own file, which is gone afterwards.
func (s *Store) Unpacked(ctx context.Context, name string, f func(path string) error) error {
	if err := s.lock(ctx); err != nil {
		return err
	}
	defer s.unlock()
	if _, err := s.find(name); err != nil {
		return err
	}
	if err := s.clean(); err != nil {
		return err
	}
	path, err := plain(ctx, filepath.Join(s.dir, name+data), s.dir)
	if err != nil {
		return err
	}
	return errors.Join(f(path), removed(path))
}

// logs is what a new server takes on the disk beside its database: two segments of its log.
const logs = 128 << 20

// Rehearse restores a kept snapshot and starts a server from it, with the certificates and the memory that server has.
// It notes how long it took until that one was ready.
func (s *Store) Rehearse(ctx context.Context, name string, reader etcd.Subprocess,
	server etcd.Config) (known control.Snapshot, err error) {
	if err := s.lock(ctx); err != nil {
		return control.Snapshot{}, err
	}
	defer s.unlock()
	if known, err = s.find(name); err != nil {
		return known, err
	}
	if err := errors.Join(s.clean(), Room(s.dir, 2*(known.Size+logs))); err != nil {
		return known, err
	}
	defer func() { err = errors.Join(err, s.clean()) }()
	path, err := plain(ctx, filepath.Join(s.dir, name+data), s.dir)
	if err != nil {
		return known, err
	}
	took, err := reader.Rehearse(ctx, etcd.Rehearsal{Snapshot: path, Scratch: filepath.Join(s.dir, "scratch"+part),
		Server: server})
	if err != nil {
		return known, err
	}
	known.Rehearsed = new(took.Round(time.Millisecond).Seconds())
	return known, wholefile.WriteSealed(wholefile.Private(), filepath.Join(s.dir, name+fact), known)
}

// ReadFile reads all of a snapshot file, compressed with gzip or not, and does not change it. A compressed one is
// unpacked into the directory scratch for that. Errors wrap etcd.ErrUnsound where the content is to blame.
func ReadFile(ctx context.Context, path, scratch string, reader etcd.Subprocess) (etcd.Snapshot, error) {
	at, err := plain(ctx, path, scratch)
	if err != nil {
		return etcd.Snapshot{}, err
	}
	if at != path {
		defer os.Remove(at)
	}
	read, err := reader.ReadSnapshot(ctx, at)
	if err != nil {
		return read, copyError{err: err, copy: at, original: path}
	}
	return read, nil
}

// plain returns the path of a file without its compression: its own, or that of a new file in scratch.
func plain(ctx context.Context, path, scratch string) (string, error) {
	in, err := regular.Open(path)
	if err != nil {
		return "", fmt.Errorf("cannot read snapshot: %w", err)
	}
	defer in.Close()
	from := bufio.NewReaderSize(in, fileBuffer)
	if !isPacked(from) {
		return path, nil
	}
	out, err := os.CreateTemp(scratch, "plain-*"+part)
	if err != nil {
		return "", fmt.Errorf("cannot unpack snapshot: %w", err)
	}
	if err := errors.Join(unpack(ctx, from, out), out.Close()); err != nil {
		return "", errors.Join(fmt.Errorf("cannot unpack snapshot %s: %w", path, err), os.Remove(out.Name()))
	}
	return out.Name(), nil
}

// isPacked reports whether the input begins like gzip (RFC 1952, 2.3.1).
func isPacked(from *bufio.Reader) bool {
	head, _ := from.Peek(2)
	return string(head) == "\x1f\x8b"
}

// A bbolt database has this number behind the header of its first page (bbolt v1.5.1 internal/common/types.go).
const (
	boltMagic   = 0xED0CDAED
	boltMagicAt = 16
)

func hasBoltMagic(head []byte) bool {
	return binary.NativeEndian.Uint32(head[boltMagicAt:]) == boltMagic
}

// fillSnapshot is fill for input that must be a snapshot. Anything else is refused before it takes room on the card.
func fillSnapshot(ctx context.Context, from io.Reader, to *os.File) error {
	return readSnapshot(from, func(snapshot io.Reader) error { return fill(ctx, snapshot, to) })
}

// readSnapshot passes its input on to read, if it begins like a snapshot.
func readSnapshot(from io.Reader, read func(io.Reader) error) error {
	in := bufio.NewReader(from)
	head, err := in.Peek(boltMagicAt + 4)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if err != nil || !hasBoltMagic(head) {
		return fmt.Errorf("%w: the file does not have the header of an etcd snapshot", etcd.ErrUnsound)
	}
	return read(in)
}

// unpack writes the snapshot that is packed in from.
func unpack(ctx context.Context, from io.Reader, to *os.File) error {
	return readPacked(from, func(snapshot io.Reader) error { return fillSnapshot(ctx, snapshot, to) })
}

// readPacked decompresses its input for read. Errors wrap etcd.ErrUnsound where the input is to blame.
func readPacked(from io.Reader, read func(io.Reader) error) error {
	z, err := gzip.NewReader(from)
	if err != nil {
		return fmt.Errorf("%w: %w", etcd.ErrUnsound, err)
	}
	err = read(z)
	var corrupt flate.CorruptInputError
	if errors.Is(err, gzip.ErrChecksum) || errors.Is(err, gzip.ErrHeader) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.As(err, &corrupt) {
		return fmt.Errorf("%w: %w", etcd.ErrUnsound, err)
	}
	return err
}

// fill writes all that from has. It stops before the disk is full: a few packed bytes can be very many.
func fill(ctx context.Context, from io.Reader, to *os.File) error {
	for {
		if err := errors.Join(ctx.Err(), Room(filepath.Dir(to.Name()), 0)); err != nil {
			return err
		}
		if n, err := copyYielding(to, io.LimitReader(from, spare/2)); err != nil || n < spare/2 {
			return err
		}
	}
}

// Read writes a kept snapshot as etcd's own file. It needs neither the store's lock nor room on its disk.
func (s *Store) Read(name string, to io.Writer) error {
	_, in, err := s.OpenPacked(name)
	if err != nil {
		return err
	}
	defer in.Close()
	z, err := gzip.NewReader(in)
	if err == nil {
		_, err = copyYielding(to, z)
	}
	if err != nil {
		return fmt.Errorf("cannot read snapshot %s: %w", name, err)
	}
	return nil
}
