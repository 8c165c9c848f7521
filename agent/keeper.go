package agent

import (
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// takeLimit bounds one snapshot, with all that is asked for it.
const takeLimit = 2 * time.Hour

// duty is what the loop tells the keeper.
type duty struct {
	place  int           // among the boards that keep snapshots; -1: this one does not
	every  time.Duration // backup.every; 0: no snapshot is taken without an order
	boards int           // backup.keepers
	to     string        // backup.to
	name   string        // of this board's directory there
	target target
	own    string      // the ID of this board's member; "" none
	server etcd.Config // certificates and memory of a server on this board
	// What a snapshot's manifest is made of.
	origin control.Origin
	issuer *applications.Issuer
}

// keeper keeps snapshots beside the loop.
type keeper struct {
	store  *snapshots.Store
	dir    *statedir.Dir
	reader etcd.Apart
	log    zerolog.Logger

	started time.Time

	mu      sync.Mutex
	duty    duty
	taken   time.Time          // when this agent took the last one
	takenOf string             // of which cluster that was
	tried   int                // to keep one before an upgrade of etcd; upgradeTries once that is done
	kept    []control.Snapshot // newest first
	trouble string             // why the last one could not be taken, or what it showed; "" nothing
}

// newKeeper opens the snapshot store of a state directory. reader reads stopped databases.
func newKeeper(dir *statedir.Dir, reader etcd.Apart, log zerolog.Logger) *keeper {
	k := &keeper{store: snapshots.NewStore(dir.Path("snapshots")), dir: dir, reader: reader, log: log,
		started: time.Now()}
	k.look()
	return k
}

func (k *keeper) aim(d duty) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.duty = d
}

// look reads what is kept.
func (k *keeper) look() {
	list, err := k.store.List()
	k.mu.Lock()
	defer k.mu.Unlock()
	if err == nil {
		k.kept = list
	}
}

// read returns what is kept, newest first.
func (k *keeper) read() []control.Snapshot {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.kept
}

// lastOf is the newest snapshot of a cluster; the zero value if there is none.
func (k *keeper) lastOf(cluster string) control.Snapshot {
	for _, s := range k.read() {
		if s.Cluster == cluster {
			return s
		}
	}
	return control.Snapshot{}
}

// newest is the revision of the newest verified snapshot of a cluster; 0: there is none.
func (k *keeper) newest(cluster string) int64 {
	for _, s := range k.read() {
		if s.Cluster == cluster && s.Verified() {
			return s.Revision
		}
	}
	return 0
}

// sizeOf is the size of a snapshot's database in bytes; 0: not known.
func (k *keeper) sizeOf(name string) int64 {
	for _, s := range k.read() {
		if s.Name == name {
			return s.Size
		}
	}
	return 0
}

// copied reports whether this board has ever had the medium.
func (k *keeper) copied() bool {
	return slices.ContainsFunc(k.read(), func(s control.Snapshot) bool { return s.Copied != "" })
}

// inventory describes the stored snapshots for the decision, newest first.
func (k *keeper) inventory() []bootstrap.KeptSnapshot {
	var all []bootstrap.KeptSnapshot
	for _, s := range k.read() {
		all = append(all, bootstrap.KeptSnapshot{Name: s.Name, Cluster: s.Cluster, Revision: s.Revision,
			Verified: s.Verified(), Readable: s.SHA256 != ""})
	}
	return all
}

// revision asks a quorum; 0: not known.
func (k *keeper) revision(ctx context.Context, t target) int64 {
	c, err := etcd.Dial(t.client())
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

// say keeps a trouble, or that there is none any more. Only news is logged.
func (k *keeper) say(trouble string) {
	k.mu.Lock()
	news := trouble != "" && trouble != k.trouble
	k.trouble = trouble
	k.mu.Unlock()
	if news {
		k.log.Warn().Msg(trouble)
	}
}

// warning is what the owner should know of the snapshots; "" nothing.
func (k *keeper) warning() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.trouble
}

// verify reads a snapshot again and compares it with its record.
func (k *keeper) verify(ctx context.Context, name string) (control.Snapshot, error) {
	return k.store.Verify(ctx, name, k.reader)
}

// remove deletes a snapshot, unless it is the last verified one.
func (k *keeper) remove(ctx context.Context, name string) error {
	defer k.look()
	return k.store.Remove(ctx, name)
}

// importFile adds a snapshot file from elsewhere to the store.
func (k *keeper) importFile(ctx context.Context, file io.Reader) (control.Snapshot, error) {
	defer k.look()
	return k.store.Import(ctx, file, k.reader)
}
