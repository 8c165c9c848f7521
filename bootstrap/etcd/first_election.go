package etcd

import (
	"context"
	"slices"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"muster/bootstrap"
)

const (
	// barrierWait is how long a founder waits for the first one's server. etcd
	// probes its peers one by one, a second each, when their port is bound and
	// not yet served (v3.7.3 server/etcdserver/cluster_util.go
	// isMemberBootstrapped); with the barrier nobody meets such a port.
	barrierWait = 3 * time.Second
	// probeInterval is the least time between two questions to a peer port that nobody listens on yet.
	probeInterval = 10 * time.Millisecond
	// candidacy is how many heartbeats a member leaves to the one before it to win an election. An election costs two
	// writes to disk one after the other, and a heartbeat is longer than one of them.
	candidacyTicks = 3
)

// answers waits until the server behind a peer URL answers. It is false if ctx ended before. The longer it waits the
// more seldom it asks: a board may be off for days.
func answers(ctx context.Context, peerURL string, files TLSFiles) bool {
	for begun := time.Now(); ; {
		if _, err := Probe(ctx, peerURL, files); err == nil {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(max(probeInterval, min(time.Since(begun)/20, time.Second))):
		}
	}
}

// awaitFirstFounder keeps a founder behind the start barrier.
func awaitFirstFounder(ctx context.Context, c Config) {
	if c.StartAfter == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, barrierWait)
	defer cancel()
	answers(ctx, c.StartAfter, c.files())
}

// stand has this member stand for election as soon as a quorum can vote, where there is no leader: after its start raft
// would sleep for up to two election timeouts first. Votes may get lost: a peer port answers a moment before the
// streams to it are up. So it stands again, after all others had their turn, until one election timeout is over. By
// then raft does it by itself.
//
// To raft it is a timeout that was due. So it asks first who would vote for it (PreVote), and members that hear from a
// leader do not: a member that comes back to a cluster at work disturbs nobody.
func hastenElection(ctx context.Context, c Config, e *embed.Etcd) {
	// A database that a power cut took by surprise may know of no member yet: the log tells it.
	if !reachesCommit(ctx, func(raft.Status) uint64 { return e.Server.AppliedIndex() }) {
		return
	}
	place, others := candidates(listOf(e.Server), bootstrap.FormatID(uint64(e.Server.MemberID())))
	if len(others) == 0 {
		return // etcd hurries by itself where there is one voter
	}
	if !awaitQuorum(ctx, c, e.Server, others) {
		return
	}
	slot := time.Duration(candidacyTicks*int(e.Config().TickMs)) * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, time.Duration(e.Config().ElectionMs)*time.Millisecond)
	defer cancel()
	for wait := time.Duration(place) * slot; ; wait = time.Duration(len(others)+1) * slot {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return
		}
		// Before raft has taken note of all that the server has applied, a candidate looks at entries which the server
		// may have dropped already, and panics (raft v3.7.0 raft.go, hasUnappliedConfChanges).
		if e.Server.Leader() != 0 || !reachesCommit(ctx, func(s raft.Status) uint64 { return s.Applied }) {
			return
		}
		campaign(ctx, e.Server)
	}
}

// reachesCommit waits until what is applied has reached the last entry that raft knows to be committed. It is false if
// ctx ended before.
func reachesCommit(ctx context.Context, applied func(raft.Status) uint64) bool {
	for {
		if status, ok := raftStatus(); ok && applied(status) >= status.GetCommit() {
			return true
		}
		select {
		case <-time.After(probeInterval):
		case <-ctx.Done():
			return false
		}
	}
}

// campaign is raft's Campaign, which is this message (raft v3.7.0 node.go). Its node takes local messages from its own
// threads only, and embed gives no other way to it.
func campaign(ctx context.Context, s *etcdserver.EtcdServer) {
	id, self := uint64(s.MemberID()), uint64(raft.LocalAppendThread)
	_ = s.Process(ctx, &raftpb.Message{Type: raftpb.MsgHup.Enum(), To: &id, From: &self}) // raft goes on without
}

// awaitQuorum waits until so many of the others answer that there is a quorum. It is false if there was a leader
// before, or an end to it all.
func awaitQuorum(ctx context.Context, c Config, s *etcdserver.EtcdServer, others []string) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	led := s.LeaderChangedNotify()
	if s.Leader() != 0 {
		return false
	}
	there := make(chan bool, len(others))
	for _, url := range others {
		go func() { there <- answers(ctx, url, c.files()) }()
	}
	for range (len(others) + 1) / 2 {
		select {
		case answered := <-there:
			if !answered {
				return false
			}
		case <-led:
			return false
		case <-s.StoppingNotify():
			return false
		}
	}
	return true
}

// candidates is the place of a member among the voters in the order in which they stand for election, and where the
// others are. The first one is the founder that starts before the others. It returns no others for who is no voter.
func candidates(list []Member, self string) (place int, others []string) {
	var voters []Member
	for _, m := range list {
		if !m.Learner && len(m.PeerURLs) > 0 {
			voters = append(voters, m)
		}
	}
	slices.SortFunc(voters, func(a, b Member) int { return slices.Compare(a.PeerURLs, b.PeerURLs) })
	place = slices.IndexFunc(voters, func(m Member) bool { return m.ID == self })
	if place < 0 {
		return 0, nil
	}
	for i, m := range voters {
		if i != place {
			others = append(others, m.PeerURLs[0])
		}
	}
	return place, others
}
