package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"muster/agent/control"
	"muster/agent/snapshots"
)

// serverMemory is what an etcd takes without any data, in bytes. A database of 500 MB of small keys takes a fifth of
// its size besides.
const serverMemory = 64 << 20

// checkMemory fails if this board lacks the memory for a second etcd with so many bytes of data.
func checkMemory(size int64) error {
	if free, needs := availableMemory(), serverMemory+size/4; free > 0 && free < needs {
		return fmt.Errorf("a second etcd needs %d MB of memory, and %d MB are free", needs/1e6, free/1e6)
	}
	return nil
}

// source is the cluster, as this board reaches it.
func (k *Service) source(d Config, pace int) snapshots.Source {
	return snapshots.Source{Endpoints: d.Target.Endpoints, Files: d.Target.Files, Cluster: d.Target.Cluster, Own: d.Member,
		Reader: k.reader, Pace: pace, Manifest: d.manifest()}
}

// Restore brings keys of the cluster back to what a snapshot, or data in the archive, has.
func (k *Service) Restore(ctx context.Context, how control.Restoring,
	tell func(control.Difference) error) (control.Restored, error) {
	r, size := snapshots.Restoring{Order: how, Tell: tell}, k.SizeOf(how.From)
	archived, err := k.dir.Archive().Entries()
	if err != nil {
		return control.Restored{}, err
	}
	for _, e := range archived {
		if e.Name == how.From {
			r.Data, size = k.dir.Path("archive", e.Name), e.Size
		}
	}
	return k.compare(ctx, r, size)
}

// compare compares old data, whose database has that size, with the cluster, and makes the changes that r orders.
func (k *Service) compare(ctx context.Context, r snapshots.Restoring, size int64) (control.Restored, error) {
	k.mu.Lock()
	d := k.config
	k.mu.Unlock()
	if len(d.Target.Endpoints) == 0 {
		return control.Restored{}, errors.New("no member of the cluster answers; if its data is gone, `agent recover " +
			"--from` makes a new cluster from a snapshot")
	}
	if err := checkMemory(size); err != nil {
		return control.Restored{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	defer k.reload()
	r.Server = d.Server
	done, err := k.store.Restore(ctx, k.source(d, 0), r)
	if !r.Order.Check {
		k.log.Warn().Err(err).Str("from", r.Order.From).Str("saved", done.Saved).Int("returned", done.Returned).
			Int("changed", done.Changed).Int("removed", done.Removed).Int("left", done.Left).
			Msg("keys of the cluster were brought back by order")
	}
	return done, err
}

// availableMemory is how many bytes new processes of this board can take without swapping; 0: not known. See
// proc_meminfo(5), MemAvailable.
func availableMemory() int64 {
	text, err := os.ReadFile("/proc/meminfo")
	if err != nil {
		return 0
	}
	for line := range strings.Lines(string(text)) {
		var kib int64
		if n, err := fmt.Sscanf(line, "MemAvailable: %d kB", &kib); n == 1 && err == nil {
			return kib << 10
		}
	}
	return 0
}

// Salvage compares a database from outside this board with the cluster, and changes nothing.
func (k *Service) Salvage(ctx context.Context, what control.Outside, packed io.Reader,
	tell func(control.Difference) error) (control.Restored, error) {
	return k.compare(ctx, snapshots.Restoring{
		Order:  control.Restoring{From: what.Path, Prefix: what.Prefix, Check: true},
		Packed: packed, Size: what.Size, Tell: tell}, what.Size)
}

// Unpacked calls use with a temporary, uncompressed copy of a snapshot in the store.
func (k *Service) Unpacked(ctx context.Context, name string, use func(file string) error) error {
	return k.store.Unpacked(ctx, name, use)
}

// UnpackedFile is the same for a snapshot file outside the store.
func (k *Service) UnpackedFile(ctx context.Context, path string, use func(file string) error) error {
	return k.store.UnpackedFile(ctx, path, use)
}
