package snapshots

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// Import adds an external snapshot file, plain or gzipped, to the store. The snapshot belongs to no cluster, so it is
// never pruned.
func (s *Store) Import(ctx context.Context, from io.Reader, reader etcd.Apart) (control.Snapshot, error) {
	if err := s.begin(ctx); err != nil {
		return control.Snapshot{}, err
	}
	defer s.unlock()
	path := filepath.Join(s.dir, "given"+part)
	if err := receive(ctx, from, path); err != nil {
		return control.Snapshot{}, errors.Join(fmt.Errorf("import snapshot: %w", err), s.clean())
	}
	read, err := describe(ctx, path, nil, control.Snapshot{From: "a file"}, reader)
	if err != nil {
		return control.Snapshot{}, errors.Join(fmt.Errorf("import snapshot: %w", err), s.clean())
	}
	return s.keepPlain(path, read)
}

// receive writes a snapshot to a new file, decompressing it if necessary.
func receive(ctx context.Context, from io.Reader, path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	in, write := bufio.NewReader(from), fillSnapshot
	if isPacked(in) {
		write = unpack
	}
	return errors.Join(write(ctx, in, f), f.Close())
}
