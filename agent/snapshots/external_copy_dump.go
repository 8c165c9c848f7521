package snapshots

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"muster/agent/dumps"
)

// DumpSource opens the board's daily dump of PostgreSQL.
type DumpSource func(context.Context) (io.ReadCloser, error)

type dumpRequest struct {
	Made         time.Time `json:"made"`
	SnapshotSize int64     `json:"snapshot_size"` // of the board's newest one, as stored
}

// DeliverDump is Deliver for the daily dump that was made at that time.
func (c *Courier) DeliverDump(ctx context.Context, from *Store, made time.Time, snapshotSize int64, dir,
	board string) (Delivery, error) {
	return c.send(ctx, copyRequest{Store: from.dir, Dir: dir, Board: board, Dump: &dumpRequest{made, snapshotSize}})
}

// snapshotReserve is the room that dumps leave free for the next snapshots. Those may be larger than the last, and the
// dumps give room back only every few minutes. The snapshots' budget is an eighth of the medium, but that much of a large
// file server need not be free.
func snapshotReserve(mediumSize, snapshotSize int64) int64 {
	return spare + max(min(mediumSize/8, 2<<30), 3*snapshotSize)
}

func copyDump(ctx context.Context, e copyRequest, source DumpSource, progress func() error) (path string, copied bool, err error) {
	storage := dumps.Storage{Dir: filepath.Join(e.Dir, e.Board, "postgresql"), Progress: progress, Room: func() (int64, error) {
		var disk unix.Statfs_t
		if err := unix.Statfs(e.Dir, &disk); err != nil {
			return 0, fmt.Errorf("cannot read the free space of %s: %w", e.Dir, err)
		}
		block := int64(disk.Bsize)
		return int64(disk.Bavail)*block - snapshotReserve(int64(disk.Blocks)*block, e.Dump.SnapshotSize), nil
	}}
	return storage.Keep(e.Dump.Made, func() (io.ReadCloser, error) {
		defer keepReporting(progress)()
		dump, err := source(ctx)
		return slowSource{dump, progress}, err
	})
}

// slowSource is a dump that may wait for a lock in the database. That is not the medium's fault, so it counts as progress.
type slowSource struct {
	io.ReadCloser
	progress func() error
}

func (s slowSource) Read(p []byte) (int, error) {
	defer keepReporting(s.progress)()
	return s.ReadCloser.Read(p)
}

func keepReporting(progress func() error) (stop func()) {
	stopping, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-stopping:
				return
			case <-time.After(time.Second):
				_ = progress() // the next step reports an agent that is gone
			}
		}
	}()
	return func() { close(stopping); <-stopped }
}
