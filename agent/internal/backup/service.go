// Package backup decides when a board takes snapshots, and runs restores. It connects the running agent to package
// snapshots, which stores, verifies and prunes the files. Package bootstrap chooses the boards that take periodic
// snapshots (the keepers).
//
// [Service] takes snapshots on a schedule, on request and before an etcd upgrade, and copies them to the backup medium
// (external_copy.go). It tracks the fleet's latest backups, so that it can warn when they are overdue (age.go,
// latest.go). It does the same for PostgreSQL's dumps (dump_copy.go, dump_age.go).
// A change of the fleet's access or settings gets an extra snapshot (schedule_extra.go), and a recovery
// brings both back (recovery.go, settings.go). The service also records which revision the cluster had at which time,
// because etcd stores no times (history_timeline.go). [RestoreFile] watches for a snapshot beside the profile, from
// which a new cluster can be created.
//
// Each Run method needs a goroutine of its own. Service is safe for concurrent use. Only the agent's loop may call
// Facts, Restored and Warnings of RestoreFile.
package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/internal/databasewatch"
	"muster/agent/internal/monitor"
	"muster/agent/snapshots"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/profiles"
)

// takeTimeout bounds one snapshot or restore, including all of its requests.
const takeTimeout = 2 * time.Hour

// Config holds the settings and cluster facts that the loop passes to [Service.Configure].
type Config struct {
	Slot     int           // this board's index among the keepers; -1 if it is not one
	Every    time.Duration // backup.every; 0 disables scheduled snapshots
	Keepers  int           // backup.keepers
	To       string        // backup.to
	Name     string        // this board's subdirectory of To
	Board    string        // this board's ID
	Fleet    Fleet
	Database databasewatch.Dumps
	Monitor  *monitor.Cluster // tells the cluster's revision
	RunDir   string
	Target   monitor.Target
	Member   string            // the ID of this board's member, or ""
	Server   etcd.Config       // certificates and memory limits for a temporary server
	TLS      bool              // etcd.tls
	Profile  *profiles.Profile // in force
	// The sources of a snapshot's manifest:
	Origin     control.Origin
	Generation uint64
	Issuer     *applications.Issuer
	Settings   snapshots.Settings
}

// Service takes, lists and restores the snapshots of this board.
type Service struct {
	store  *snapshots.Store
	dir    *statedir.Dir
	reader etcd.Subprocess
	log    zerolog.Logger

	started  time.Time
	clock    clock
	medium   medium
	record   record
	timeline timeline
	reread   time.Time // when reverify last succeeded; owned by Run

	mu              sync.Mutex
	config          Config
	joined          time.Time          // since when config names its cluster
	taken           time.Time          // when this agent took its last snapshot
	takenOf         string             // the cluster of that snapshot
	upgradeAttempts int                // see BeforeUpgrade; set to maxUpgradeAttempts on success
	stored          []control.Snapshot // newest first
	listed          bool               // stored has been read
	warning         problem.Problem    // of the last scheduled snapshot
}

// New opens the snapshot store of a state directory. reader reads stopped databases.
func New(dir *statedir.Dir, reader etcd.Subprocess, log zerolog.Logger) *Service {
	s := &Service{store: snapshots.NewStore(dir.Path("snapshots")), dir: dir, reader: reader, log: log,
		started: time.Now(), clock: newClock()}
	s.medium.open(reader.Argv)
	s.record.open(dir.Path(recordFile), log)
	s.reload()
	return s
}

// Configure replaces the configuration. It applies from the next operation on.
func (s *Service) Configure(cfg Config) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if cfg.Target.Cluster != s.config.Target.Cluster {
		s.joined = time.Now()
	}
	s.config = cfg
}

// List returns the stored snapshots, newest first. Callers must not change the slice.
func (s *Service) List() []control.Snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stored
}

// Newest returns the revision of a cluster's newest verified snapshot, or 0 if there is none.
func (s *Service) Newest(cluster string) int64 {
	return s.latest(func(snap control.Snapshot) bool { return snap.Cluster == cluster && snap.Verified() }).Revision
}

// DataSizeOf returns [control.Snapshot.DataSize] of a stored snapshot, or 0 if it is unknown.
func (s *Service) DataSizeOf(name string) int64 {
	snap, _ := s.Find(name)
	return snap.DataSize()
}

// Inventory describes the stored snapshots for the decision, newest first.
func (s *Service) Inventory() []bootstrap.KeptSnapshot {
	var all []bootstrap.KeptSnapshot
	for _, snap := range s.List() {
		all = append(all, bootstrap.KeptSnapshot{Name: snap.Name, Cluster: snap.Cluster, Revision: snap.Revision,
			Verified: snap.Verified(), Readable: snap.SHA256 != "",
			Stopped: snap.Cluster != "" && snap.Voters == 0 && !snap.Damaged,
			Applied: bootstrap.LogPosition{Term: snap.Term, Index: snap.Index}})
	}
	return all
}

// completeRescues reads the rescued databases whose stored .json records do not say how much of the log
// they hold. Otherwise each would count as possibly newer than any log, and stand in the way of a later recovery.
func (s *Service) completeRescues(ctx context.Context) {
	for _, kept := range s.Inventory() {
		if !kept.Stopped || kept.Applied.Index != 0 {
			continue
		}
		if _, err := s.Verify(ctx, kept.Name); err != nil && ctx.Err() == nil {
			s.log.Warn().Err(err).Str("snapshot", kept.Name).
				Msg("could not read a saved copy of this board's database. Check it with `agent snapshot verify`")
		}
	}
}

// Listed reports whether the store could be read. Until then an empty list does not mean that there are no snapshots.
func (s *Service) Listed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.listed
}

// Verify reads a snapshot again and compares it with its record.
func (s *Service) Verify(ctx context.Context, name string) (control.Snapshot, error) {
	defer s.reload()
	return s.store.Verify(ctx, name, s.reader)
}

// Remove deletes a snapshot, unless it is the last verified one.
func (s *Service) Remove(ctx context.Context, name string) error {
	defer s.reload()
	return s.store.Remove(ctx, name)
}

// Pack returns a stored snapshot as a compressed file, for a download. If name is "", it takes a new one, which is not
// stored.
func (s *Service) Pack(ctx context.Context, name string) (control.Snapshot, *os.File, error) {
	if name != "" {
		return s.store.OpenPacked(name)
	}
	cfg := s.currentConfig()
	if len(cfg.Target.Endpoints) == 0 {
		return control.Snapshot{}, nil, errors.New("cannot reach any etcd member")
	}
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	return s.store.TakePacked(ctx, s.source(cfg, 0))
}

// Import adds a snapshot file from elsewhere to the store.
func (s *Service) Import(ctx context.Context, file io.Reader) (control.Snapshot, error) {
	defer s.reload()
	return s.store.Import(ctx, file, s.reader)
}

// Borrow is Import for a file that the caller removes after one use.
func (s *Service) Borrow(ctx context.Context, file io.Reader) (control.Snapshot, error) {
	defer s.reload()
	return s.store.Borrow(ctx, file, s.reader)
}

// GiveBack removes a borrowed file, unless its lender has done so.
func (s *Service) GiveBack(ctx context.Context, lent control.Snapshot) {
	defer s.reload()
	if err := s.store.GiveBack(ctx, lent); err != nil {
		s.log.Warn().Err(err).Str("snapshot", lent.Name).
			Msg("could not remove the temporary copy of a snapshot file, will retry when the agent next starts")
	}
}

// reload refreshes the cached list from the store. On an error the old list stays.
func (s *Service) reload() {
	list, err := s.store.List()
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		s.stored = list
		s.listed = true
	}
}

// latest returns the newest stored snapshot that fits, or the zero value.
func (s *Service) latest(fits func(control.Snapshot) bool) control.Snapshot {
	for _, snap := range s.List() {
		if fits(snap) {
			return snap
		}
	}
	return control.Snapshot{}
}

// copied reports whether any stored snapshot was copied to the backup medium.
func (s *Service) copied() bool {
	return slices.ContainsFunc(s.List(), func(snap control.Snapshot) bool { return snap.Copied != "" })
}

// revision reads the cluster's revision from a quorum. It returns 0 on failure.
func (s *Service) revision(ctx context.Context, t monitor.Target) int64 {
	c, err := etcd.Dial(t.Client())
	if err != nil {
		return 0
	}
	defer c.Close()
	r, err := c.Revision(ctx)
	if err != nil {
		return 0
	}
	return r
}

// setWarning replaces the warning, and logs one that has changed.
func (s *Service) setWarning(warning problem.Problem) {
	s.mu.Lock()
	changed := warning.ID != "" && warning.Text() != s.warning.Text()
	s.warning = warning
	s.mu.Unlock()
	if changed {
		s.log.Warn().Msg(warning.Text())
	}
}
