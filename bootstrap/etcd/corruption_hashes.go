package etcd

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver"

	"muster/bootstrap"
)

const (
	// A member that is off must not delay the comparison for long. One that answers may need a while to read its
	// whole database.
	hashConnectTimeout = 3 * time.Second
	hashTimeout        = time.Minute
	// keptHashes is how many compaction hashes a member keeps (etcd v3.7.5 server/storage/mvcc/hash.go).
	keptHashes = 10
)

// Compare reads the hashes of the members of a cluster at their peer URLs. Unlike the client port, the peer port also
// answers on a learner, and whatever etcd's access control says. A member without a peer URL is not asked.
func Compare(ctx context.Context, cluster string, members []bootstrap.Member, files TLSFiles) (bootstrap.Comparison,
	error) {
	c := bootstrap.Comparison{AsOf: time.Now(), Members: members}
	h, err := newHasher(cluster, members, files)
	if err != nil {
		return bootstrap.Comparison{}, err
	}
	defer h.client.CloseIdleConnections()
	if c.Present = h.present(ctx, 0); !bootstrap.CountHashes(c.Present, members).Differ {
		c.Past = h.past(ctx, c.Present)
	}
	return c, ctx.Err()
}

// hasher asks the members of one cluster for their hashes.
type hasher struct {
	cluster types.ID
	members []bootstrap.Member
	client  *http.Client
}

func newHasher(cluster string, members []bootstrap.Member, files TLSFiles) (hasher, error) {
	id, err := parseID(cluster)
	if err != nil {
		return hasher{}, fmt.Errorf("cannot compare hashes of the members' data: %w", err)
	}
	t, err := clientTLS(files)
	if err != nil {
		return hasher{}, fmt.Errorf("cannot compare hashes of the members' data: %w", err)
	}
	return hasher{types.ID(id), members, &http.Client{Timeout: hashTimeout, Transport: &http.Transport{
		TLSClientConfig: t, TLSHandshakeTimeout: hashConnectTimeout,
		DialContext: (&net.Dialer{Timeout: hashConnectTimeout}).DialContext}}}, nil
}

// ask asks members at the same time for their hashes at a revision; 0 stands for each member's newest.
func (h hasher) ask(ctx context.Context, members []bootstrap.Member, revision int64) []bootstrap.Hash {
	hashes := make([]bootstrap.Hash, len(members))
	var all sync.WaitGroup
	for i, m := range members {
		if m.PeerURL == "" {
			continue
		}
		all.Go(func() {
			if r, err := etcdserver.HashByRev(ctx, h.cluster, h.client, m.PeerURL, revision); err == nil {
				hashes[i] = bootstrap.Hash{Member: m.ID, Revision: cmp.Or(revision, r.Header.GetRevision()),
					Compacted: r.CompactRevision, Sum: r.Hash}
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(hashes, func(h bootstrap.Hash) bool { return h.Member == "" })
}

// authors returns the members that gave the hashes.
func (h hasher) authors(hashes []bootstrap.Hash) []bootstrap.Member {
	return slices.DeleteFunc(slices.Clone(h.members), func(m bootstrap.Member) bool {
		return !slices.ContainsFunc(hashes, func(h bootstrap.Hash) bool { return h.Member == m.ID })
	})
}

// present returns the hashes of the data that the members hold. With revision 0, members that are ahead are asked again
// at the lowest revision of a voter that none has compacted.
func (h hasher) present(ctx context.Context, revision int64) []bootstrap.Hash {
	hashes := h.ask(ctx, h.members, revision)
	compacted, common := lastCompaction(hashes), int64(0)
	for i, m := range h.authors(hashes) {
		if at := hashes[i].Revision; !m.Learner && at > compacted && (common == 0 || at < common) {
			common = at
		}
	}
	if common == 0 {
		return hashes
	}
	ahead := slices.DeleteFunc(slices.Clone(hashes), func(h bootstrap.Hash) bool { return h.Revision <= common })
	hashes = slices.DeleteFunc(hashes, func(h bootstrap.Hash) bool { return h.Revision > common })
	return append(hashes, h.ask(ctx, h.authors(ahead), common)...)
}

// past returns the hashes of the newest compaction on which members differ, or nil. Asked for the revision of a
// compaction, a member answers with the hash that it computed then, which names the compaction before.
func (h hasher) past(ctx context.Context, present []bootstrap.Hash) []bootstrap.Hash {
	members, revision := h.authors(present), lastCompaction(present)
	for i := 0; i < keptHashes && revision > 0; i++ {
		// A member that has restarted since hashes its present data instead.
		hashes := slices.DeleteFunc(h.ask(ctx, members, revision),
			func(h bootstrap.Hash) bool { return h.Compacted >= revision })
		if bootstrap.CountHashes(hashes, h.members).Differ {
			return hashes
		}
		revision = lastCompaction(hashes)
	}
	return nil
}

func lastCompaction(hashes []bootstrap.Hash) (revision int64) {
	for _, h := range hashes {
		revision = max(revision, h.Compacted)
	}
	return revision
}
