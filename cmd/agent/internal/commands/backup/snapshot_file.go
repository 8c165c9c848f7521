package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/internal/linux"
	"muster/internal/regular"
)

// openSnapshot opens a regular file, standard input, or a pipe that a shell has made, as for <(…) and /dev/stdin. A
// FIFO is refused: nobody may ever write to it. Reads end with ctx.
func (g *Group) openSnapshot(ctx context.Context, path string) (io.ReadCloser, error) {
	if path == cli.StandardStream {
		return g.OpenInput(ctx, exit.Failed)
	}
	f, err := regular.Open(path)
	if errors.Is(err, regular.ErrOtherKind) && linux.IsPipe(path) {
		f, err = os.Open(path)
	}
	if errors.Is(err, regular.ErrOtherKind) {
		return nil, exit.New(exit.Failed, err, "specify a snapshot file, or - for standard input")
	}
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{cli.ContextReader(ctx, f), f}, nil
}

// saveToStdout writes a snapshot to standard output. It goes through a temporary file, so that no byte is written
// before the snapshot has been checked.
func (g *Group) saveToStdout(ctx context.Context) (control.Snapshot, error) {
	s, f, err := g.spool(ctx, g.takeFile)
	if err != nil {
		return s, err
	}
	defer f.Close()
	if _, err := io.Copy(cli.ContextWriter(ctx, g.Stdout), f); err != nil {
		return s, fmt.Errorf("cannot write the snapshot to standard output: %w", err)
	}
	return s, nil
}

// spool has write make a snapshot in a temporary file, and opens that. The file has no name by then, so that nothing
// stays behind if the command is killed while it waits for its reader.
func (g *Group) spool(ctx context.Context, write func(ctx context.Context, path string) (control.Snapshot, error)) (
	control.Snapshot, *os.File, error) {
	dir, err := os.MkdirTemp(g.ScratchDir(), "muster-snapshot-")
	if err != nil {
		return control.Snapshot{}, nil, exit.New(exit.Failed,
			fmt.Errorf("cannot create a temporary copy of the snapshot: %w", err),
			"set TMPDIR to a writable directory with free space for twice the database")
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "snapshot.db")
	s, err := write(ctx, path)
	if err != nil {
		return s, nil, err
	}
	f, err := os.Open(path)
	return s, f, err
}

// sourceName knows a laptop's file by its content, because another snapshot may have taken its name. The content of a
// pipe is unknown.
func (g *Group) sourceName(source string) (name string, piped bool) {
	if g.Laptop.Fleet == nil || source == cli.StandardStream {
		return source, true
	}
	f, err := regular.Open(source)
	if err != nil {
		return source, cli.IsFile(source)
	}
	defer f.Close()
	sum := sha256.New()
	_, _ = io.Copy(sum, f) // the upload reports errors
	return string(sum.Sum(nil)), false
}
