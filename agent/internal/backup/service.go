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

	mu      sync.Mutex
	config  Config
	taken   time.Time          // when this agent took the last one
	takenOf string             // of which cluster that was
	tried   int                // to keep one before an upgrade of etcd; upgradeTries once that is done
	kept    []control.Snapshot // newest first
	warning string             // why the last one could not be taken, or what it showed; "" nothing
}

// New opens the snapshot store of a state directory. reader reads stopped databases.
func New(dir *statedir.Dir, reader etcd.Apart, log zerolog.Logger) *Service {
	k := &Service{store: snapshots.NewStore(dir.Path("snapshots")), dir: dir, reader: reader, log: log,
		started: time.Now()}
	k.reload()
	return k
}

func (k *Service) Configure(d Config) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.config = d
}

// reload reads what is kept.
func (k *Service) reload() {
	list, err := k.store.List()
	k.mu.Lock()
	defer k.mu.Unlock()
	if err == nil {
		k.kept = list
	}
}

// List returns what is kept, newest first.
func (k *Service) List() []control.Snapshot {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.kept
}

// lastOf is the newest snapshot of a cluster; the zero value if there is none.
func (k *Service) lastOf(cluster string) control.Snapshot {
	for _, s := range k.List() {
		if s.Cluster == cluster {
			return s
		}
	}
	return control.Snapshot{}
}

// Newest is the revision of the newest verified snapshot of a cluster; 0: there is none.
func (k *Service) Newest(cluster string) int64 {
	for _, s := range k.List() {
		if s.Cluster == cluster && s.Verified() {
			return s.Revision
		}
	}
	return 0
}

// SizeOf is the size of a snapshot's database in bytes; 0: not known.
func (k *Service) SizeOf(name string) int64 {
	for _, s := range k.List() {
		if s.Name == name {
			return s.Size
		}
	}
	return 0
}

// copied reports whether this board has ever had the medium.
func (k *Service) copied() bool {
	return slices.ContainsFunc(k.List(), func(s control.Snapshot) bool { return s.Copied != "" })
}

// Inventory describes the stored snapshots for the decision, newest first.
func (k *Service) Inventory() []bootstrap.KeptSnapshot {
	var all []bootstrap.KeptSnapshot
	for _, s := range k.List() {
		all = append(all, bootstrap.KeptSnapshot{Name: s.Name, Cluster: s.Cluster, Revision: s.Revision,
			Verified: s.Verified(), Readable: s.SHA256 != ""})
	}
	return all
}

// revision asks a quorum; 0: not known.
func (k *Service) revision(ctx context.Context, t monitor.Target) int64 {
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
func (k *Service) setWarning(trouble string) {
	k.mu.Lock()
	news := trouble != "" && trouble != k.warning
	k.warning = trouble
	k.mu.Unlock()
	if news {
		k.log.Warn().Msg(trouble)
	}
}

// Warning is what the owner should know of the snapshots; "" nothing.
func (k *Service) Warning() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.warning
}

// Verify reads a snapshot again and compares it with its record.
func (k *Service) Verify(ctx context.Context, name string) (control.Snapshot, error) {
	return k.store.Verify(ctx, name, k.reader)
}

// Remove deletes a snapshot, unless it is the last verified one.
func (k *Service) Remove(ctx context.Context, name string) error {
	defer k.reload()
	return k.store.Remove(ctx, name)
}

// Import adds a snapshot file from elsewhere to the store.
func (k *Service) Import(ctx context.Context, file io.Reader) (control.Snapshot, error) {
	defer k.reload()
	return k.store.Import(ctx, file, k.reader)
}
