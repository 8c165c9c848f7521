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

// joinIDMismatch says how the IDs that a joining member would get differ from
// those that c wants, or nothing; nothing too if no member answers or has heard
// of this one, which is then etcd's to judge. etcd takes the ID that is listed for
// the peer URL (v3.7.5 server/etcdserver/bootstrap.go, bootstrapExistingClusterNoWAL):
// if that is not the one that was added for this data directory, the directory
// must not begin a life as somebody else.
func joinIDMismatch(ctx context.Context, c Config, seen predictedIDs) (why string) {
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
			return idMismatch(c, members[at].ID.String(), cluster)
		}
	}
	return ""
}

// predictedIDs are the IDs that a start would have.
type predictedIDs struct {
	haveLog         bool
	known           bool // the IDs are
	member, cluster string
}

// predictIDs tells the member and cluster ID that a start with c would have, if
// that can be told without starting: the log has them, or they follow from the
// initial cluster (etcd v3.7.5 membership.NewClusterFromURLsMap). A member
// that joins gets its cluster ID from the others.
func predictIDs(c Config, lg *zap.Logger) predictedIDs {
	log, err := datafile.ReadNewestLog(datadir.ToWALDir(c.Dir), true)
	if err != nil {
		return predictedIDs{}
	}
	if log.Exists {
		return predictedIDs{haveLog: true, known: log.Member != "", member: log.Member, cluster: log.Cluster}
	}
	if c.State != "new" {
		return predictedIDs{}
	}
	urls, err := types.NewURLsMap(c.InitialCluster)
	if err != nil {
		return predictedIDs{}
	}
	cl, err := membership.NewClusterFromURLsMap(lg, c.Token, urls)
	if err != nil {
		return predictedIDs{}
	}
	m := cl.MemberByName(c.Name)
	if m == nil {
		return predictedIDs{}
	}
	return predictedIDs{known: true, member: m.ID.String(), cluster: cl.ID().String()}
}

// idMismatch describes how IDs differ from those that c wants, or nothing.
func idMismatch(c Config, member, cluster string) string {
	if c.WantCluster != "" && !sameID(c.WantCluster, cluster) {
		return fmt.Sprintf("etcd must not run in the wrong cluster: the cluster ID is %s, but %s was expected",
			cluster, c.WantCluster)
	}
	if c.WantMember != "" && !sameID(c.WantMember, member) {
		return fmt.Sprintf("etcd must not run as the wrong member: the member ID is %s, but %s was expected", member,
			c.WantMember)
	}
	return ""
}
