package backup

import (
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/internal/monitor"
	"muster/agent/snapshots"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// takeTimeout bounds one snapshot, with all that is asked for it.
const takeTimeout = 2 * time.Hour

// Config is what the loop tells the keeper.
type Config struct {
	Slot    int           // among the boards that keep snapshots; -1: this one does not
	Every   time.Duration // backup.every; 0: no snapshot is taken without an order
	Keepers int           // backup.keepers
	To      string        // backup.to
	Name    string        // of this board's directory there
	Target  monitor.Target
	Member  string      // the ID of this board's member; "" none
	Server  etcd.Config // certificates and memory of a server on this board
	// What a snapshot's manifest is made of.
	Origin control.Origin
	Issuer *applications.Issuer
}

// Service keeps snapshots beside the loop.
type Service struct {
	store  *snapshots.Store
	dir    *statedir.Dir
	reader etcd.Apart
	log    zerolog.Logger

	started time.Time

	mu              sync.Mutex
	config          Config
	taken           time.Time          // when this agent took the last one
	takenOf         string             // of which cluster that was
	upgradeAttempts int                // to keep one before an upgrade of etcd; upgradeTries once that is done
	stored          []control.Snapshot // newest first
	warning         string             // why the last one could not be taken, or what it showed; "" nothing
}

// New opens the snapshot store of a state directory. reader reads stopped databases.
func New(dir *statedir.Dir, reader etcd.Apart, log zerolog.Logger) *Service {
	s := &Service{store: snapshots.NewStore(dir.Path("snapshots")), dir: dir, reader: reader, log: log,
		started: time.Now()}
	s.reload()
	return s
}

func (s *Service) Configure(cfg Config) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.config = cfg
}

// reload reads what is kept.
func (s *Service) reload() {
	list, err := s.store.List()
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		s.stored = list
	}
}

// List returns what is kept, newest first.
func (s *Service) List() []control.Snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stored
}

// lastOf is the newest snapshot of a cluster; the zero value if there is none.
func (s *Service) lastOf(cluster string) control.Snapshot {
	for _, snap := range s.List() {
		if snap.Cluster == cluster {
			return snap
		}
	}
	return control.Snapshot{}
}

// Newest is the revision of the newest verified snapshot of a cluster; 0: there is none.
func (s *Service) Newest(cluster string) int64 {
	for _, snap := range s.List() {
		if snap.Cluster == cluster && snap.Verified() {
			return snap.Revision
		}
	}
	return 0
}

// SizeOf is the size of a snapshot's database in bytes; 0: not known.
func (s *Service) SizeOf(name string) int64 {
	for _, snap := range s.List() {
		if snap.Name == name {
			return snap.Size
		}
	}
	return 0
}

// copied reports whether this board has ever had the medium.
func (s *Service) copied() bool {
	return slices.ContainsFunc(s.List(), func(snap control.Snapshot) bool { return snap.Copied != "" })
}

// Inventory describes the stored snapshots for the decision, newest first.
func (s *Service) Inventory() []bootstrap.KeptSnapshot {
	var all []bootstrap.KeptSnapshot
	for _, snap := range s.List() {
		all = append(all, bootstrap.KeptSnapshot{Name: snap.Name, Cluster: snap.Cluster, Revision: snap.Revision,
			Verified: snap.Verified(), Readable: snap.SHA256 != ""})
	}
	return all
}

// revision asks a quorum; 0: not known.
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

// setWarning keeps a trouble, or that there is none any more. Only news is logged.
func (s *Service) setWarning(warning string) {
	s.mu.Lock()
	changed := warning != "" && warning != s.warning
	s.warning = warning
	s.mu.Unlock()
	if changed {
		s.log.Warn().Msg(warning)
	}
}

// Warning is what the owner should know of the snapshots; "" nothing.
func (s *Service) Warning() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.warning
}

// Verify reads a snapshot again and compares it with its record.
func (s *Service) Verify(ctx context.Context, name string) (control.Snapshot, error) {
	return s.store.Verify(ctx, name, s.reader)
}

// Remove deletes a snapshot, unless it is the last verified one.
func (s *Service) Remove(ctx context.Context, name string) error {
	defer s.reload()
	return s.store.Remove(ctx, name)
}

// Import adds a snapshot file from elsewhere to the store.
func (s *Service) Import(ctx context.Context, file io.Reader) (control.Snapshot, error) {
	defer s.reload()
	return s.store.Import(ctx, file, s.reader)
}
