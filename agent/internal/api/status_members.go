package api

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/agent/control"
	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

const (
	// statusTimeout bounds a status request's read of the member list.
	statusTimeout = 2 * time.Second
	// memberTimeout bounds the wait for one member's status, so that a member without power does not delay the caller.
	memberTimeout = 700 * time.Millisecond
	// clientIdleTimeout is how long a cached client stays open: a little longer than a usual Prometheus scrape
	// interval.
	clientIdleTimeout = 20 * time.Second
)

// clientCache holds the etcd client of the last status request for the next one. An open page polls every two seconds,
// and a handshake costs a voter more than the answer.
type clientCache struct{ last atomic.Pointer[cachedClient] }

type cachedClient struct {
	target monitor.Target
	client *etcd.Client
}

// take removes and returns the cached client. It returns nil if there is none for t.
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

// put caches a client for clientIdleTimeout, and closes the one that it replaces.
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

// clusterAnswer holds the member list from a linearizable read, and each member's status.
type clusterAnswer struct {
	quorum bool
	list   etcd.MemberList
	each   []*etcd.Status // in the order of list; nil where a member did not answer
}

// queryCluster asks the cluster through the cached client, or through a new one if that fails.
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
		c.Close() // its member may have lost power; others may answer
	}
	c, err := etcd.Dial(etcd.ClientConfig{Endpoints: t.Endpoints, CA: t.Files.CA, Cert: t.Files.Cert, Key: t.Files.Key,
		RequestTimeout: statusTimeout})
	if err != nil {
		return clusterAnswer{}
	}
	if v.staysLeaderless(ctx, c) {
		c.Close()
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

// staysLeaderless reports whether this board's member is the only one to ask, has lost its quorum, and still has no
// leader. A read would then only wait for its timeout, and delay each command during the outage.
func (v *View) staysLeaderless(ctx context.Context, c *etcd.Client) bool {
	if !bootstrap.LongLeaderless(v.State) || !slices.Equal(v.Target.Endpoints, []string{v.Target.Local}) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	s, err := c.Status(ctx, v.Target.Local)
	return err == nil && s.Leader == ""
}

// askCluster reads the member list within limit, and then each member's status.
func askCluster(ctx context.Context, c *etcd.Client, cluster string, limit time.Duration) clusterAnswer {
	reading, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	list, err := c.Members(reading)
	if err != nil || list.ClusterID != cluster {
		return clusterAnswer{}
	}
	return clusterAnswer{quorum: true, list: list, each: askEach(ctx, c, list.Members)}
}

// askEach reads the status of all members concurrently. Another member may answer at the address of a dead one.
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
			if s, err := c.Status(ctx, m.ClientURLs[0]); err == nil && s.MemberID == m.ID {
				each[i] = &s
			}
		})
	}
	asking.Wait()
	return each
}

// newest fills in the highest term and revision, and returns the leader's ID according to a member in that term.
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

// rollCall converts the members' answers for bootstrap.Assess.
func (v *View) rollCall(answer clusterAnswer) bootstrap.RollCall {
	call := bootstrap.RollCall{Asked: true}
	for i, m := range answer.list.Members {
		r := bootstrap.Reply{Member: m.Member, Answer: bootstrap.AnswersWell}
		if board := v.boardOf(m); board != nil {
			r.Board = *board
		}
		switch status := answer.each[i]; {
		case status == nil:
			r.Answer = bootstrap.NoAnswer
		case status.Leader == "":
			r.Answer = bootstrap.AnswersNoLeader
		case len(status.Errors) > 0:
			r.Answer = bootstrap.AnswersAlarm
		}
		call.Members = append(call.Members, r)
	}
	return call
}

// member combines an entry of the member list with the member's status and board.
func (v *View) member(m etcd.Member, status *etcd.Status, leader string, healthy bool) control.Member {
	out := control.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: orEmpty(m.ClientURLs),
		Learner: m.Learner,
		Started: m.Started, Healthy: &healthy, Board: v.boardOf(m)}
	if status != nil {
		out.DBSize, out.DBInUse = &status.DBSize, &status.DBInUse
	}
	if leader != "" {
		leads := m.ID == leader
		out.Leader = &leads
	}
	return out
}

// StatusOf returns the status for a member list that a quorum gave, or nil, and for the members' answers in the order
// of that list. It does no I/O, so that the simulation can check it.
func (v *View) StatusOf(list *etcd.MemberList, each []*etcd.Status) control.Status {
	if list == nil {
		return v.status(clusterAnswer{})
	}
	return v.status(clusterAnswer{quorum: true, list: *list, each: each})
}
