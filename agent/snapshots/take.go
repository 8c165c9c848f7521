package snapshots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/time/rate"

	"muster/agent/control"
	"muster/agent/internal/wake"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// Source is the cluster from which a snapshot is taken.
type Source struct {
	Endpoints []string      // client URLs of members that answer
	Files     etcd.TLSFiles // zero for plain http
	Route     etcd.Route    // nil: directly
	Cluster   string        // its ID; "": of whichever answers
	Own       string        // ID of this board's member, which is preferred; "" none
	Reader    etcd.Subprocess
	Rate      int    // bytes a second; 0: as fast as the network gives them
	Manifest  []byte // a [Manifest] as JSON, which the snapshot is to carry; nil: none
	Extra     bool   // see [control.Snapshot.Extra]
	Kind      control.SnapshotKind
}

// Take writes the cluster's data to a new file, in the form of etcd's own snapshots, and tells how far the members
// vouch for it. If it fails nothing is left behind.
func Take(ctx context.Context, from Source, path string) (known control.Snapshot, err error) {
	// If a member compacts between the copy and the comparison, the hashes cannot be compared. Then try once more.
	// If a majority contradicts the copy, try once more from another member.
	odd := ""
	for try := range 2 {
		if known, err = from.take(ctx, path, odd); err != nil {
			return control.Snapshot{}, fmt.Errorf("cannot take a snapshot: %w", err)
		}
		if 2*len(known.Differ) > known.Voters {
			odd = known.From
		}
		if known.Verified() || len(known.Differ) > 0 && odd == "" || try == 1 {
			break
		}
		if err := removed(path); err != nil {
			return control.Snapshot{}, fmt.Errorf("cannot take a snapshot: %w", err)
		}
	}
	return known, nil
}

// removed removes a file if there is one.
func removed(path string) error {
	if !wholefile.Exists(path) {
		return nil
	}
	return os.Remove(path)
}

// take takes a snapshot from any voter but the one named odd, unless that is the only one. It starts over if that
// voter restarts.
func (s Source) take(ctx context.Context, path, odd string) (known control.Snapshot, err error) {
	all, err := s.dialPatiently()
	if err != nil {
		return control.Snapshot{}, err
	}
	defer all.Close()
	all.Prepare(s.Endpoints)
	// This is not retried, so that a cluster without a quorum is reported at once. etcd's client tries other members.
	list, err := all.Members(ctx)
	if err != nil {
		return control.Snapshot{}, err
	}
	if s.Cluster != "" && list.ClusterID != s.Cluster {
		return control.Snapshot{}, problem.SameCluster.Remedy().For(
			fmt.Errorf("reached cluster %s, but expected cluster %s", list.ClusterID, s.Cluster))
	}
	err = all.Retry(ctx, func() (err error) {
		known, err = s.takeOnce(ctx, all, list, path, odd)
		if err != nil && !errors.Is(err, os.ErrExist) { // a file that existed is somebody else's
			err = errors.Join(err, removed(path))
		}
		return err
	})
	return known, err
}

func (s Source) takeOnce(ctx context.Context, all *etcd.Client, list etcd.MemberList,
	path, odd string) (control.Snapshot, error) {
	voters := askVoters(ctx, all, list.Members)
	if len(voters) == 1 {
		odd = "" // it contradicts its own copy if that was made in the middle of a compaction
	}
	source, ok := choose(slices.DeleteFunc(slices.Clone(voters),
		func(v voter) bool { return odd != "" && v.Name == odd }), s.Own)
	if !ok {
		return control.Snapshot{}, errors.New("cannot reach any voter")
	}
	// A copy, and the same once more while it is compressed.
	if err := Room(filepath.Dir(path), 2*source.said.DBSize); err != nil {
		return control.Snapshot{}, err
	}
	revision, err := s.copy(ctx, all, source.ClientURLs[0], path)
	if err != nil {
		return control.Snapshot{}, err
	}
	known, err := describe(ctx, path, s.Manifest, control.Snapshot{Cluster: list.ClusterID, Etcd: source.said.Version,
		From: source.Name, Voters: len(voters), Extra: s.Extra, Kind: s.Kind}, s.Reader)
	if err != nil {
		return control.Snapshot{}, err
	}
	if known.Revision < revision {
		return control.Snapshot{}, fmt.Errorf("member %s sent an outdated snapshot of revision %d, while the cluster "+
			"is at revision %d. Try again when that member has caught up", source.Name,
			known.Revision, revision)
	}
	compare(ctx, all, voters, &known)
	return known, nil
}

// voter is a voting member, and what it says of itself.
type voter struct {
	etcd.Member
	said *etcd.Status // nil: it does not answer
}

// askVoters asks all at once, because a new connection takes several round trips.
func askVoters(ctx context.Context, c *etcd.Client, members []etcd.Member) []voter {
	var voters []voter
	for _, m := range members {
		if !m.Learner {
			voters = append(voters, voter{Member: m})
		}
	}
	var asked sync.WaitGroup
	for i, v := range voters {
		if len(v.ClientURLs) == 0 {
			continue
		}
		asked.Go(func() {
			if said, err := c.Status(ctx, v.ClientURLs[0]); err == nil && said.MemberID == v.ID {
				voters[i].said = &said
			}
		})
	}
	asked.Wait()
	return voters
}

// choose picks the member that a copy disturbs least: one without alarms, then a follower, then this board's own.
func choose(voters []voter, own string) (voter, bool) {
	cost := func(v voter) int {
		return 4*oneIf(len(v.said.Errors) > 0) + 2*oneIf(v.said.Leader == v.ID) + oneIf(v.ID != own)
	}
	voters = slices.DeleteFunc(slices.Clone(voters), func(v voter) bool { return v.said == nil })
	if len(voters) == 0 {
		return voter{}, false
	}
	return slices.MinFunc(voters, func(x, y voter) int { return cmp.Compare(cost(x), cost(y)) }), true
}

func oneIf(is bool) int {
	if is {
		return 1
	}
	return 0
}

// spare is how much of a disk stays free for what else happens on it.
const spare = 64 << 20

// Room fails if a directory has no room for so many bytes and some to spare.
func Room(dir string, size int64) error {
	var disk unix.Statfs_t
	if err := unix.Statfs(dir, &disk); err != nil {
		return fmt.Errorf("cannot use the directory %s: %w", dir, err)
	}
	if free, needs := int64(disk.Bavail)*int64(disk.Bsize), size+spare; free < needs {
		return fmt.Errorf("not enough disk space in %s: %d MB needed, %d MB free", dir, needs/1e6, free/1e6)
	}
	return nil
}

// copy writes one member's snapshot to a file. The file is not synced: what is not kept need never reach the card.
func (s Source) copy(ctx context.Context, c *etcd.Client, url, path string) (revision int64, err error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return 0, err
	}
	var to io.Writer = f
	if s.Rate > 0 {
		to = throttledWriter{ctx, f, rate.NewLimiter(rate.Limit(s.Rate), rateBurst)}
	}
	revision, err = c.SaveSnapshotOf(ctx, url, to)
	return revision, errors.Join(err, f.Close())
}

// rateBurst is how much may be written at once.
const rateBurst = 256 << 10

// throttledWriter limits the rate of writes.
type throttledWriter struct {
	ctx     context.Context
	to      io.Writer
	limiter *rate.Limiter
}

func (p throttledWriter) Write(b []byte) (n int, err error) {
	for part := range slices.Chunk(b, rateBurst) {
		if err := p.limiter.WaitN(p.ctx, len(part)); err != nil {
			return n, err
		}
		m, err := p.to.Write(part)
		if n += m; err != nil {
			return n, err
		}
	}
	return n, nil
}

const (
	// catchUp is how long a voter may take to apply what is in the snapshot already.
	catchUp     = 10 * time.Second
	catchUpPoll = 200 * time.Millisecond
)

// compare asks voters for their hash at the snapshot's revision, until a majority has the same. A member reads all its
// keys for that, and writes wait meanwhile: so the leader comes last, and is left out if the others are enough. If one
// differs all are asked, to know which one stands alone.
func compare(ctx context.Context, c *etcd.Client, voters []voter, known *control.Snapshot) {
	leads := func(v voter) int { return oneIf(v.said != nil && v.said.Leader == v.ID) }
	voters = slices.SortedStableFunc(slices.Values(voters), func(x, y voter) int { return leads(x) - leads(y) })
	// At a compaction's own revision, as under NOSPACE, a member answers with the hash of the history that it dropped
	// (etcd v3.7.5 server/storage/mvcc/hash.go, HashByRev). Its present hash does as well while nothing is written.
	at := known.Revision
	if at == known.Compacted {
		at = 0
	}
	for _, v := range voters {
		if v.said == nil {
			continue
		}
		if known.Verified() {
			return
		}
		h, err := hashAt(ctx, c, v.ClientURLs[0], at, v.said.DBSize)
		switch {
		case err != nil || h.Compacted != known.Compacted || at == 0 && h.Revision != known.Revision:
			// It says nothing of this snapshot.
		case h.Sum == known.Hash:
			known.Same = append(known.Same, v.Name)
		default:
			known.Differ = append(known.Differ, v.Name)
		}
	}
}

// slowest is how many bytes a second a card gives at least.
const slowest = 1 << 20

func hashAt(ctx context.Context, c *etcd.Client, url string, revision, size int64) (etcd.Hash, error) {
	// A member whose disk hangs never answers.
	ctx, cancel := context.WithTimeout(ctx, time.Minute+time.Duration(size/slowest)*time.Second)
	defer cancel()
	for end := time.Now().Add(catchUp); ; {
		h, err := c.HashAt(ctx, url, revision)
		if !errors.Is(err, etcd.ErrNotThere) || time.Now().After(end) {
			return h, err
		}
		if !wake.Sleep(ctx, catchUpPoll) {
			return etcd.Hash{}, ctx.Err()
		}
	}
}
