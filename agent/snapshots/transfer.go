package snapshots

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"muster/agent/control"
)

// packWait is how long a snapshot for another computer waits for the store. A restore can keep that busy for hours, and
// the other computer can then still copy the data from etcd.
const packWait = time.Minute

// TakePacked takes a snapshot that the store does not keep, and returns it compressed, in a file without a name.
func (s *Store) TakePacked(ctx context.Context, from Source) (known control.Snapshot, file *os.File, err error) {
	waiting, cancel := context.WithTimeout(ctx, packWait)
	defer cancel()
	if err := s.begin(waiting); err != nil {
		return known, nil, err
	}
	defer s.unlock()
	defer s.clean() // what stays is removed before the next snapshot
	path, packed := filepath.Join(s.dir, "plain"+part), filepath.Join(s.dir, "packed"+part)
	if known, err = Take(ctx, from, path); err != nil {
		return known, nil, err
	}
	if known.Packed, err = pack(path, packed, quickly); err != nil {
		return known, nil, fmt.Errorf("cannot compress the snapshot: %w", err)
	}
	file, err = os.Open(packed)
	return known, file, err
}

// OpenPacked opens a kept snapshot as it is stored. It needs neither the store's lock nor room on its disk.
func (s *Store) OpenPacked(name string) (control.Snapshot, *os.File, error) {
	known, err := s.find(name)
	if err != nil {
		return known, nil, err
	}
	file, err := os.Open(filepath.Join(s.dir, name+data))
	return known, file, err
}

// Compress writes a snapshot compressed with gzip, unless it already is. Input that is no snapshot is refused after its
// first bytes, as a board would do.
func Compress(to io.Writer, from io.Reader) error {
	in := bufio.NewReaderSize(from, fileBuffer)
	if isPacked(in) {
		return readPacked(io.TeeReader(in, to), func(snapshot io.Reader) error {
			return readSnapshot(snapshot, func(snapshot io.Reader) error {
				_, err := io.Copy(io.Discard, snapshot)
				return err
			})
		})
	}
	return readSnapshot(in, func(snapshot io.Reader) error { return compress(to, snapshot, quickly) })
}

// Receive writes a snapshot to a new file, decompressing it if necessary. download produces it. If it fails,
// nothing is left behind.
func Receive(ctx context.Context, path string, download func(to io.Writer) error) error {
	r, w := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := receive(ctx, r, path)
		r.CloseWithError(err)
		written <- err
	}()
	err := download(w)
	w.CloseWithError(err)
	if err = cmp.Or(err, <-written); err != nil && !errors.Is(err, os.ErrExist) { // that file is somebody else's
		return errors.Join(err, removed(path))
	}
	return err
}
