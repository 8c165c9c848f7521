package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/api/v3/version"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
)

// PeerView is what a server tells on its peer port, which needs neither a quorum nor a login.
type PeerView struct {
	Version string     // of the server
	List    MemberList // as far as this server has heard
}

// ViewOf asks the server behind a peer URL that speaks http. It waits up to 4 s.
func ViewOf(ctx context.Context, peerURL string) (PeerView, error) {
	cluster, text, err := askPeer(ctx, peerURL, TLSFiles{})
	if err != nil {
		return PeerView{}, err
	}
	var members []membership.Member
	if err := json.Unmarshal(text, &members); err != nil {
		return PeerView{}, fmt.Errorf("cannot decode the etcd members of %s: %w", peerURL, err)
	}
	view := PeerView{List: MemberList{ClusterID: cluster}}
	for _, m := range members {
		view.List.Members = append(view.List.Members, member(uint64(m.ID), m.Name, m.PeerURLs, m.ClientURLs,
			m.IsLearner))
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	resp, err := get(ctx, strings.TrimSuffix(peerURL, "/")+"/version", TLSFiles{})
	if err != nil {
		return PeerView{}, fmt.Errorf("cannot get the etcd version of %s: %w", peerURL, err)
	}
	defer resp.Body.Close()
	var versions version.Versions
	if err := json.NewDecoder(io.LimitReader(resp.Body, 1<<16)).Decode(&versions); err != nil {
		return PeerView{}, fmt.Errorf("cannot decode the etcd version of %s: %w", peerURL, err)
	}
	view.Version = versions.Server
	return view, nil
}

// NeedsLogin reports whether the cluster refuses this client because it has not logged in. Unlike [Client.AccessOn]
// it works with etcd 3.4. It needs no quorum.
func (c *Client) NeedsLogin(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	_, err := c.c.Get(ctx, "\x00", clientv3.WithCountOnly(), clientv3.WithSerializable())
	if errors.Is(err, rpctypes.ErrUserEmpty) {
		return true, nil
	}
	return false, err
}
