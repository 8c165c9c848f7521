package backup

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"sync"
	"time"

	"muster/agent/control"
	"muster/agent/internal/wake"
	"muster/agent/placing"
	"muster/agent/snapshots"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wholefile"
)

// rereadAfter is the delay before a restore file is read again after a failure that its content did not cause, such as
// a full disk.
const rereadAfter = 5 * time.Second

// RestoreFile watches the snapshot file beside the profile, from which a new cluster can be created. Reading a large
// file takes minutes, so Run does that in the background.
type RestoreFile struct {
	dir       *statedir.Dir
	configDir string
	changed   wake.Signal

	mu    sync.Mutex
	info  fs.FileInfo // of the file that facts describes; nil if os.Stat failed
	facts bootstrap.RestoreFile
	known control.Snapshot // zero until the file has proved sound
	quota int64
	// restoredQuota returns the quota that the file's settings bring back, or 0. It is nil until the file has been read.
	restoredQuota func() int64

	// Owned by the loop:
	lacks   []problem.Problem // after this agent created a cluster from the file
	checked string            // the cluster for which loaded is cached
	loaded  bool              // the result of loadedBefore
}

// NewRestoreFile returns a watcher for configDir, the directory of the profile.
func NewRestoreFile(dir *statedir.Dir, configDir string) *RestoreFile {
	return &RestoreFile{dir: dir, configDir: configDir, changed: wake.New()}
}

// Facts returns the known facts about the file, and wakes Run if the file is new or has changed. cluster is the ID of
// this board's cluster; restoring is true while this board creates a cluster from the file.
func (r *RestoreFile) Facts(s bootstrap.State, cluster string, restoring bool) bootstrap.RestoreFile {
	path := ""
	if r.mayApply(s, cluster, restoring) {
		path = placing.RestoreFile(r.configDir)
	}
	info, _ := os.Stat(path) // Run reports the error
	r.mu.Lock()
	defer r.mu.Unlock()
	if path != r.facts.Path || !sameVersion(info, r.info) {
		r.info = info
		r.facts = bootstrap.RestoreFile{Path: path}
		r.known = control.Snapshot{}
		r.restoredQuota = nil
		r.changed.Send()
	}
	if path != "" && s.Plan != nil && s.Cluster.Keys == bootstrap.KeysSome {
		r.facts.TooLate = true
	}
	// The advice depends on the boards that are on, so it is not kept.
	facts := r.facts
	limits := snapshots.Limits{Quota: r.quota, QuotaOn: "this board", Voters: bootstrap.NextCapacity(s)}
	if r.restoredQuota != nil {
		limits.Quota = cmp.Or(r.restoredQuota(), r.quota)
	}
	if refusal := limits.SnapshotRefusal(r.known.DataSize()); refusal.ID != "" && !restoring {
		facts.Problem, facts.Remedy, facts.Revision, facts.Cluster = refusal.Fault, refusal.Remedy, 0, ""
	}
	return facts
}

// mayApply reports whether a restore file could still take effect. The arguments are those of Facts.
func (r *RestoreFile) mayApply(s bootstrap.State, cluster string, restoring bool) bool {
	if s.Plan == nil || restoring {
		// The fleet has no known cluster yet, or this board is creating one from the file.
		return true
	}
	if len(s.Plan.Former) > 0 || s.Plan.Adopted != "" {
		// Only a command replaces a cluster that was restored, recovered or adopted.
		return false
	}
	// A stored loaded.json may say that the file's keys are already in this cluster.
	return !r.loadedBefore(cluster)
}

// Run reads the file whenever Facts has found a change, until ctx ends. fleet has the name and the secret in force,
// and quota is the profile's.
func (r *RestoreFile) Run(ctx context.Context, backups *Service, fleet control.Origin, quota int64) {
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.changed:
		case <-again:
		}
		r.mu.Lock()
		path, info := r.facts.Path, r.info
		r.mu.Unlock()
		if again = nil; path == "" {
			continue
		}
		known, manifest, err := backups.store.DescribeFile(ctx, path, backups.reader)
		if err != nil && !errors.Is(err, etcd.ErrUnsound) {
			again = time.After(rereadAfter)
		}
		r.mu.Lock()
		if path == r.facts.Path && sameVersion(info, r.info) && ctx.Err() == nil {
			r.setResult(known, err, fleet, quota)
			r.restoredQuota = sync.OnceValue(func() int64 {
				return backups.restoredQuota(snapshots.ImportContext{Manifest: manifest}, known.DataSize())
			})
		}
		r.mu.Unlock()
	}
}

// Snapshot describes the file's content. It returns the zero value unless the file is sound.
func (r *RestoreFile) Snapshot() control.Snapshot {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known
}

// Restored records that a cluster was created from the file. of is the file's origin, and now is the fleet's.
func (r *RestoreFile) Restored(of *control.Origin, now control.Origin, tls bool) {
	r.lacks = []problem.Problem{originLacks(of, now), accessLacks(r.Snapshot(), tls)}
}

// Warnings warns of a file that was not restored, and of anything that a restored file lacked. Removing the file clears
// the warnings.
func (r *RestoreFile) Warnings(s bootstrap.State, cluster string) []problem.Problem {
	if r.lacks != nil && placing.RestoreFile(r.configDir) == "" {
		r.lacks = nil
	}
	var all []problem.Problem
	for _, p := range r.lacks {
		all = append(all, p.Because(p.Remedy.Then(problem.RestoreFileStays.Remedy())))
	}
	return bootstrap.Warn(append(all, unused(s, cluster))...)
}

// unused says why the file was not restored.
func unused(s bootstrap.State, cluster string) problem.Problem {
	found := problem.RestoreFileUnused.Found
	switch f := s.RestoreFile; {
	case f.Revision > 0 && s.Want.JoinOnly && s.Plan == nil:
		return found(f.Path + " will not be restored, because `founding: never` in the profile prevents this board " +
			"from creating a cluster").
			Because(problem.RestoreFileNeverFounds.Remedy(quote.Shell(f.Path)))
	case !bootstrap.ClusterWorks(s):
	case f.Problem != "":
		p := found(f.Path + " was not restored, because it cannot be used: " + f.Problem)
		return p.Because(p.Remedy.After(f.Remedy))
	case f.TooLate && f.Revision > 0 && f.Cluster != cluster:
		return found(f.Path + " was not restored, because the cluster was already created without it and has " +
			"accepted writes since").
			Because(problem.RestoreFileTooLate.Remedy(quote.Shell(f.Path)))
	}
	return problem.Problem{}
}

func sameVersion(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

// loadedBefore reports whether a stored loaded.json says that the file has been loaded into this cluster. The releases
// that left this record wrote the file's keys into the running cluster.
func (r *RestoreFile) loadedBefore(cluster string) bool {
	if cluster != r.checked {
		var note struct {
			Cluster string `json:"cluster"`
			Done    bool   `json:"done"`
		}
		err := wholefile.ReadSealed(r.dir.Path("loaded.json"), &note)
		r.checked, r.loaded = cluster, err == nil && note.Done && note.Cluster == cluster
	}
	return r.loaded
}

// setResult stores the result of reading the file. The caller holds mu.
func (r *RestoreFile) setResult(known control.Snapshot, err error, fleet control.Origin, quota int64) {
	f := &r.facts
	var p problem.Problem
	switch {
	case errors.Is(err, fs.ErrPermission):
		p = problem.SnapshotUnreadable.Refuses("the agent does not have permission to read it", quote.Shell(f.Path))
	case err != nil:
		p = problem.Of(err)
	default:
		p = originRefusal(known.Origin, fleet, f.Path, false)
	}
	if f.Problem, f.Remedy = p.Fault, p.Remedy; f.Problem != "" {
		return
	}
	r.known, r.quota, f.Revision, f.Cluster = known, quota, known.Revision, SnapshotCluster(known.Origin)
}
