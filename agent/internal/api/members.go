package api

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"muster/agent/control"
	"muster/agent/internal/monitor"
	"muster/bootstrap/etcd"
)

const (
	// statusTimeout bounds all that a status asks of the cluster.
	statusTimeout = 2 * time.Second
	// memberTimeout bounds what one member may take to tell about itself: one
	// that has lost its power must not keep a reader waiting.
	memberTimeout = 700 * time.Millisecond
	// connectionKept is for how long connections wait for the next status: a little longer than Prometheus usually
	// does.
	clientIdleTimeout = 20 * time.Second
)

// connections are those of the last status, kept for the next one. An open page asks every two seconds, and each
// handshake costs a voter more than the answer.
type clientCache struct{ last atomic.Pointer[cachedClient] }

type cachedClient struct {
	target monitor.Target
	client *etcd.Client
}

// take returns a client of a target's members that nobody else uses meanwhile, or nil.
func (c *clientCache) take(t monitor.Target) *etcd.Client {
	last := c.last.Swap(nil)
	switch {
	case last == nil:
		return nil
	case !last.target.Equal(t):
		last.client.Close()
		return nil
	}
	return last.client
}

func (c *clientCache) put(t monitor.Target, client *etcd.Client) {
	entry := &cachedClient{t, client}
	if other := c.last.Swap(entry); other != nil {
		other.client.Close()
	}
	time.AfterFunc(clientIdleTimeout, func() {
		if c.last.CompareAndSwap(entry, nil) {
			client.Close()
		}
	})
}

// clusterAnswer is what the cluster said when it was asked: the member list by a
// linearizable read, and each member about itself.
type clusterAnswer struct {
	quorum bool
	list   etcd.MemberList
	each   []*etcd.Status // by the order of the list; nil where a member did not answer
}

// status joins what the cluster said with this publication.
func (v *View) status(answer clusterAnswer) control.Status {
	out := control.Status{Board: v.board(), Fleet: v.fleet(), Cluster: v.cluster(), Boards: v.boards(),
		Backup: v.backup(), Margin: v.margin(answer.quorum), Next: v.next(), LostWrites: v.lostWrites()}
	out.Cluster.Quorum = &answer.quorum
	if !answer.quorum {
		return out
	}
	out.Cluster.ID, out.Cluster.Founded = &answer.list.ClusterID, true
	leader := answer.newest(&out.Cluster)
	out.Members = make([]control.Member, len(answer.list.Members))
	for i, m := range answer.list.Members {
		out.Members[i] = v.member(m, answer.each[i], leader)
		if m.ID == leader {
			out.Cluster.Leader = &answer.list.Members[i].Name
		}
	}
	return out
}

func (v *View) queryCluster(ctx context.Context, cache *clientCache) clusterAnswer {
	t := v.Target
	if len(t.Endpoints) == 0 {
		return clusterAnswer{}
	}
	if c := cache.take(t); c != nil {
		if answer := askCluster(ctx, c, t.Cluster, memberTimeout); answer.quorum {
			cache.put(t, c)
			return answer
		}
		c.Close() // it may lead to a member that has lost its power since: others may answer
	}
	c, err := etcd.Dial(etcd.ClientConfig{Endpoints: t.Endpoints, CA: t.Files.CA, Cert: t.Files.Cert, Key: t.Files.Key,
		RequestTimeout: statusTimeout})
	if err != nil {
		return clusterAnswer{}
	}
	answer := askCluster(ctx, c, t.Cluster, statusTimeout)
	if !answer.quorum {
		c.Close()
		return answer
	}
	cache.put(t, c)
	return answer
}

// askCluster asks for the member list, for which it waits no longer than limit, and then every member.
func askCluster(ctx context.Context, c *etcd.Client, cluster string, limit time.Duration) clusterAnswer {
	reading, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	list, err := c.Members(reading)
	if err != nil || list.ClusterID != cluster {
		return clusterAnswer{}
	}
	return clusterAnswer{quorum: true, list: list, each: askEach(ctx, c, list.Members)}
}

// askEach asks every member about itself, all at once.
func askEach(ctx context.Context, c *etcd.Client, list []etcd.Member) []*etcd.Status {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	each := make([]*etcd.Status, len(list))
	var asking sync.WaitGroup
	for i, m := range list {
		if len(m.ClientURLs) == 0 {
			continue
		}
		asking.Go(func() {
			if s, err := c.Status(ctx, m.ClientURLs[0]); err == nil {
				each[i] = &s
			}
		})
	}
	asking.Wait()
	return each
}

// newest fills in term and revision, and returns the leader's ID: the answer of
// the highest term knows the present one.
func (a clusterAnswer) newest(c *control.Cluster) (leader string) {
	for _, s := range a.each {
		if s == nil {
			continue
		}
		if c.RaftTerm == nil || s.Term > *c.RaftTerm || s.Term == *c.RaftTerm && leader == "" {
			c.RaftTerm, leader = &s.Term, s.Leader
		}
		if c.Revision == nil || s.Revision > *c.Revision {
			c.Revision = &s.Revision
		}
	}
	return leader
}

// member joins one row of the list with what the member says and with its
// board. A member that does not answer in time is not healthy.
func (v *View) member(m etcd.Member, status *etcd.Status, leader string) control.Member {
	healthy := status != nil && len(status.Errors) == 0 && status.Leader != ""
	out := control.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: orEmpty(m.ClientURLs),
		Learner: m.Learner,
		Started: m.Started, Healthy: &healthy, Board: v.boardOf(m)}
	if status != nil {
		out.DBSize = &status.DBSize
	}
	if leader != "" {
		leads := m.ID == leader
		out.Leader = &leads
	}
	return out
}
