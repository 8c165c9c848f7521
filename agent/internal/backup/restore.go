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
	"muster/bootstrap/etcd"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/spelling"
)

// serverMemory is the memory of an empty etcd, in bytes. A database of 500 MB of small keys adds a fifth of its size.
const serverMemory = 64 << 20

// Restore writes keys from a snapshot or an archive entry back into the running cluster, and calls report for each
// difference. With how.Check it only compares.
func (s *Service) Restore(ctx context.Context, how control.Restoring,
	report func(control.Difference) error) (control.Restored, error) {
	return s.RestoreResumably(ctx, how, report, snapshots.Unfinished{})
}

// RestoreResumably is Restore that stores its plan, so that Resume can finish it.
func (s *Service) RestoreResumably(ctx context.Context, how control.Restoring, report func(control.Difference) error,
	rest snapshots.Unfinished) (control.Restored, error) {
	r, size := snapshots.RestoreJob{Request: how, Tell: report, Unfinished: rest}, s.DataSizeOf(how.Snapshot())
	archived, err := s.dir.Archive().Entries()
	if err != nil {
		return control.Restored{}, err
	}
	var names []string
	for _, e := range archived {
		names = append(names, e.Name)
		if e.Name == how.From {
			r.Data, size = s.dir.Path("archive", e.Name), e.Size
		}
	}
	done, err := s.compare(ctx, r, size)
	if errors.Is(err, snapshots.ErrNone) {
		err = problem.SourceUnknown.Remedy().For(fmt.Errorf("this board has no archive entry or snapshot %q%s",
			how.From, spelling.Suggest(how.From, names)))
	}
	return done, err
}

// Resume finishes a restore that has stopped. With check it only counts what is left.
func (s *Service) Resume(ctx context.Context, rest snapshots.Unfinished, check bool) (control.Restored, error) {
	cfg := s.currentConfig()
	if len(cfg.Target.Endpoints) == 0 {
		return control.Restored{}, errors.New("cannot reach any etcd member")
	}
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	defer s.reload()
	done, err := s.store.Resume(ctx, s.source(cfg, 0), rest, check)
	if !check {
		s.logRestore("an unfinished restore", done, err)
	}
	return done, err
}

func (s *Service) logRestore(source string, done control.Restored, err error) {
	text := fmt.Sprintf("a restore has finished: it restored %s, reverted %s, removed %s, and skipped %s that clients "+
		"changed meanwhile", plain.Count(done.Returned, "deleted key"), plain.Count(done.Changed, "changed key"),
		plain.Count(done.Removed, "newer key"), plain.Count(done.Left, "key"))
	if done.Saved != "" {
		text += ". The previous state was saved as snapshot " + done.Saved
	}
	if err != nil {
		text = "a restore of keys failed, and may be partly applied. Run `agent status` to see whether it can be resumed"
	}
	s.log.Warn().Err(err).Str("from", source).Str("saved", done.Saved).Int("returned", done.Returned).
		Int("changed", done.Changed).Int("removed", done.Removed).Int("left", done.Left).
		Msg(text)
}

// Salvage compares a database from outside this board with the cluster, and calls report for each difference. It
// changes nothing.
func (s *Service) Salvage(ctx context.Context, outside control.Outside, packed io.Reader,
	report func(control.Difference) error) (control.Restored, error) {
	return s.compare(ctx, snapshots.RestoreJob{
		Request: control.Restoring{From: outside.Path, Prefix: outside.Prefix, After: outside.After, Check: true},
		Packed:  packed, Size: outside.Size, Tell: report}, outside.Size)
}

// Unpacked calls use with a temporary, uncompressed copy of a snapshot in the store.
func (s *Service) Unpacked(ctx context.Context, name string, use func(file string) error) error {
	return s.store.Unpacked(ctx, name, use)
}

// UnpackedFile is like Unpacked for a snapshot file outside the store.
func (s *Service) UnpackedFile(ctx context.Context, path string, use func(file string) error) error {
	return s.store.UnpackedFile(ctx, path, use)
}

// checkMemory fails if this board lacks the memory for a second etcd with a database of size bytes. Sorting a
// snapshot's keys takes less.
func checkMemory(size int64) error {
	if free, needs := availableMemory(), serverMemory+size/4; free > 0 && free < needs {
		return fmt.Errorf("not enough memory to open the data in a temporary etcd: %d MB needed, %d MB free on this board",
			needs/1e6, free/1e6)
	}
	return nil
}

// source describes the cluster for the snapshot store. rate is in bytes per second; 0 is unlimited.
func (s *Service) source(cfg Config, rate int) snapshots.Source {
	return snapshots.Source{Endpoints: cfg.Target.Endpoints, Files: cfg.Target.Files, Cluster: cfg.Target.Cluster,
		Own: cfg.Member, Reader: s.reader, Rate: rate, Manifest: cfg.manifest()}
}

// compare compares an old database of size bytes with the cluster, and applies the changes that r asks for.
func (s *Service) compare(ctx context.Context, r snapshots.RestoreJob, size int64) (control.Restored, error) {
	cfg := s.currentConfig()
	if len(cfg.Target.Endpoints) == 0 {
		return control.Restored{}, problem.RestoreNeedsCluster.Remedy().For(errors.New("cannot reach any etcd member"))
	}
	if err := checkMemory(size); err != nil && !r.Request.FromHistory() { // the cluster's history needs no second etcd
		return control.Restored{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	defer s.reload()
	r.Server, r.Voters = cfg.Server, cfg.Fleet.Voters
	done, err := s.store.Restore(ctx, s.source(cfg, 0), r)
	if r.Request.FromHistory() && errors.Is(err, etcd.ErrCompacted) {
		// A compaction has overtaken the comparison.
		if _, refusal := s.Moment(ctx, r.Request.Revision, 0); refusal != nil {
			err = refusal
		}
	}
	if !r.Request.Check {
		s.logRestore(r.Request.Source(), done, err)
	}
	return done, err
}

// availableMemory returns how many bytes new processes can use without swapping, or 0 if that is unknown. See
// MemAvailable in proc_meminfo(5).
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
