package snapshots

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/klauspost/compress/gzip"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/internal/durable"
)

// Take takes a snapshot into the store and prunes older ones.
func (s *Store) Take(ctx context.Context, from Source) (control.Snapshot, error) {
	if err := s.begin(ctx); err != nil {
		return control.Snapshot{}, err
	}
	defer s.unlock()
	known, err := s.add(ctx, from)
	if err != nil {
		return control.Snapshot{}, err
	}
	return known, s.prune(known.Cluster)
}

// add takes a snapshot into the store. The caller holds the lock, and prunes afterwards. inUse is as for prune.
func (s *Store) add(ctx context.Context, from Source, inUse ...string) (control.Snapshot, error) {
	// Surplus snapshots must not take the room that this one needs. The caller's own pruning reports errors.
	_ = s.prune(from.Cluster, inUse...)
	path := filepath.Join(s.dir, "plain"+part)
	known, err := Take(ctx, from, path)
	if err != nil {
		return control.Snapshot{}, err
	}
	return s.keepPlain(path, known, quickly)
}

// keepPlain compresses a snapshot file into the store under the next name, and removes the original.
func (s *Store) keepPlain(path string, known control.Snapshot, level int) (control.Snapshot, error) {
	packed, last := filepath.Join(s.dir, "packed"+part), uint64(0)
	list, err := s.List()
	if len(list) > 0 {
		last = number(list[0].Name)
	}
	known.Serial = nextSerial(list, known)
	known.Name = fmt.Sprintf("%04d-%d", last+1, known.Revision)
	if err == nil {
		known.Packed, err = pack(path, packed, level)
	}
	// The original goes first, or the kernel would flush it during a long sync.
	if err = errors.Join(err, removed(path)); err == nil {
		err = durable.Sync(packed)
	}
	if err == nil {
		err = s.keep(packed, known)
	}
	if err != nil {
		return control.Snapshot{}, errors.Join(fmt.Errorf("cannot save snapshot: %w", err), removed(packed))
	}
	return known, nil
}

// holds fills in the facts just read from a snapshot's file. No member has confirmed them yet.
func holds(known control.Snapshot, read etcd.Snapshot) control.Snapshot {
	known.Taken, known.Revision, known.Compacted, known.Changes =
		time.Now(), read.Revision, read.Compacted, read.Changes
	known.Size, known.InUse, known.SHA256, known.Hash = read.Size, read.InUse, read.SHA256, read.Hash
	known.AccessOff = read.AccessOff
	known.Term, known.Index = read.Term, read.Index
	known.Same, known.Differ = []string{}, []string{}
	return known
}

const (
	// quickly is the level of compression. Quick rather than small: some boards have one slow core.
	quickly = gzip.BestSpeed
	// fileBuffer is the size of one read or write of a large file. gzip by itself writes 240 bytes at a time.
	fileBuffer = 64 << 10
)

// pack compresses a file into a new one, and returns its size.
func pack(from, to string, level int) (size int64, err error) {
	err = convert(from, to, func(in, out *os.File) error {
		if err = compress(out, in, level); err == nil {
			size, err = out.Seek(0, io.SeekCurrent)
		}
		return err
	})
	return size, err
}

func compress(to io.Writer, from io.Reader, level int) error {
	buffer := bufio.NewWriterSize(to, fileBuffer)
	z, err := gzip.NewWriterLevel(buffer, level)
	if err != nil {
		return err
	}
	_, err = copyYielding(z, from)
	return errors.Join(err, z.Close(), buffer.Flush())
}

// create lets write fill a new private file.
func create(path string, write func(*os.File) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}

// convert is create for a file that is made from another.
func convert(from, to string, write func(in, out *os.File) error) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	return create(to, func(out *os.File) error { return write(in, out) })
}

// Place syncs a file that Take has written and renames it to path.
func Place(part, path string) error {
	if err := durable.Place(part, path); err != nil {
		return errors.Join(fmt.Errorf("cannot save snapshot: %w", err), removed(part))
	}
	return nil
}
