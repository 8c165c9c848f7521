package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.uber.org/zap"

	"muster/bootstrap/etcd/internal/datafile"
)

// listedAsAnother says how the IDs that a joining member would get differ from
// those that c wants, or nothing; nothing too if no member answers or has heard
// of this one, which is then etcd's to judge. etcd takes the ID that is listed for
// the peer URL (v3.7.5 server/etcdserver/bootstrap.go, bootstrapExistingClusterNoWAL):
// if that is not the one that was added for this data directory, the directory
// must not begin a life as somebody else.
func listedAsAnother(ctx context.Context, c Config, seen foresight) (why string) {
	if seen.haveLog || c.State != "existing" || c.WantMember == "" && c.WantCluster == "" {
		return ""
	}
	urls, err := types.NewURLsMap(c.InitialCluster)
	if err != nil {
		return ""
	}
	for _, url := range urls.URLs() {
		if url == c.PeerURL {
			continue
		}
		cluster, list, err := askPeer(ctx, url, c.files())
		if err != nil {
			continue
		}
		var members []membership.Member
		if err := json.Unmarshal(list, &members); err != nil {
			continue
		}
		at := slices.IndexFunc(members, func(m membership.Member) bool {
			return slices.Contains(m.PeerURLs, c.PeerURL)
		})
		if at >= 0 {
			return foreign(c, members[at].ID.String(), cluster)
		}
	}
	return ""
}

// foresight is what can be told of a start beforehand.
type foresight struct {
	haveLog         bool
	known           bool // the IDs are
	member, cluster string
}

// foreseen tells the member and cluster ID that a start with c would have, if
// that can be told without starting: the log has them, or they follow from the
// initial cluster (etcd v3.7.5 membership.NewClusterFromURLsMap). A member
// that joins gets its cluster ID from the others.
func foreseen(c Config, lg *zap.Logger) foresight {
	log, err := datafile.ReadNewestLog(datadir.ToWALDir(c.Dir), true)
	if err != nil {
		return foresight{}
	}
	if log.Exists {
		return foresight{haveLog: true, known: log.Member != "", member: log.Member, cluster: log.Cluster}
	}
	if c.State != "new" {
		return foresight{}
	}
	urls, err := types.NewURLsMap(c.InitialCluster)
	if err != nil {
		return foresight{}
	}
	cl, err := membership.NewClusterFromURLsMap(lg, c.Token, urls)
	if err != nil {
		return foresight{}
	}
	m := cl.MemberByName(c.Name)
	if m == nil {
		return foresight{}
	}
	return foresight{known: true, member: m.ID.String(), cluster: cl.ID().String()}
}

// foreign says how IDs differ from those that c wants, or nothing.
func foreign(c Config, member, cluster string) string {
	if c.WantCluster != "" && !sameID(c.WantCluster, cluster) {
		return fmt.Sprintf("etcd must not run in the wrong cluster: the cluster ID is %s, but %s was expected", cluster, c.WantCluster)
	}
	if c.WantMember != "" && !sameID(c.WantMember, member) {
		return fmt.Sprintf("etcd must not run as the wrong member: the member ID is %s, but %s was expected", member, c.WantMember)
	}
	return ""
}
