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
	"muster/bootstrap/etcd/internal/embedded"
)

const (
	// barrierWait is how long a founder waits for the first founder's server. etcd probes its peers one by one, and
	// loses a second on each port that is bound but not yet served (v3.7.5 server/etcdserver/cluster_util.go
	// isMemberBootstrapped). The start barrier avoids such ports.
	barrierWait = 3 * time.Second
	// probeInterval is the shortest pause between two probes of a peer port that is still closed.
	probeInterval = 10 * time.Millisecond
	// candidacyTicks is how many heartbeats a member gives the previous candidate to win. An election costs two disk
	// writes in sequence, and a heartbeat is longer than one write.
	candidacyTicks = 3
)

// awaitPeer waits until the server behind a peer URL answers, and returns false if ctx ends first. The probes back off
// to one a second, because a board may be off for days.
func awaitPeer(ctx context.Context, peerURL string, files TLSFiles) bool {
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

// awaitFirstMember is the start barrier: it waits up to barrierWait for the first founder's server.
func awaitFirstMember(ctx context.Context, c Config) {
	if c.StartAfter == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, barrierWait)
	defer cancel()
	awaitPeer(ctx, c.StartAfter, c.files())
}

// campaignEarly campaigns as soon as a quorum is reachable and there is no leader. After a start raft would otherwise
// sleep for up to two election timeouts. Votes can be lost, because a peer port answers shortly before its streams are
// up. The member therefore campaigns again after each other voter's slot, for one election timeout; then raft's own
// timer takes over.
//
// Raft treats the campaign as an ordinary timeout and runs PreVote first. Members that hear from a leader refuse the
// pre-vote, so a returning member does not disturb a working cluster.
func campaignEarly(ctx context.Context, c Config, e *embed.Etcd, log embedded.RaftLog) {
	// After a power cut the database may list no member until the log is replayed. The applied index stays 0 if there
	// is nothing to replay, as after a recovery.
	first, _ := log.Storage.FirstIndex() // MemoryStorage never fails here
	if !reachesCommit(ctx, func(raft.Status) uint64 { return max(e.Server.AppliedIndex(), first-1) }) {
		return
	}
	place, others := candidates(serverMembers(e.Server), bootstrap.FormatID(uint64(e.Server.MemberID())))
	if place < 0 || !awaitQuorum(ctx, c, e.Server, others) {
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
		// Raft's applied index must catch up with the server's first. Otherwise a candidate reads entries that the
		// server may have compacted, and panics (raft v3.7.0 raft.go, hasUnappliedConfChanges).
		if e.Server.Leader() != 0 || !reachesCommit(ctx, func(s raft.Status) uint64 { return s.Applied }) {
			return
		}
		campaign(ctx, e.Server)
	}
}

// reachesCommit waits until the applied index reaches raft's commit index. It returns false if ctx ends first.
func reachesCommit(ctx context.Context, applied func(raft.Status) uint64) bool {
	for {
		if status, ok := embedded.RaftStatus(); ok && applied(status) >= status.GetCommit() {
			return true
		}
		select {
		case <-time.After(probeInterval):
		case <-ctx.Done():
			return false
		}
	}
}

// campaign sends the message that raft's Campaign sends (raft v3.7.0 node.go); embed does not expose that method. The
// sender is LocalAppendThread because the node accepts local messages only from its own threads.
func campaign(ctx context.Context, s *etcdserver.EtcdServer) {
	id, self := uint64(s.MemberID()), uint64(raft.LocalAppendThread)
	_ = s.Process(ctx, &raftpb.Message{Type: raftpb.MsgHup.Enum(), To: &id, From: &self}) // best effort
}

// awaitQuorum waits until enough of the other voters answer to form a quorum. It returns false if a leader appears, the
// server stops or ctx ends first.
func awaitQuorum(ctx context.Context, c Config, s *etcdserver.EtcdServer, others []string) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	led := s.LeaderChangedNotify()
	if s.Leader() != 0 {
		return false
	}
	there := make(chan bool, len(others))
	for _, url := range others {
		go func() { there <- awaitPeer(ctx, url, c.files()) }()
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

// candidates returns a member's position in the campaign order, and the peer URLs of the other voters. The order is by
// peer URL, so the founder that starts first also campaigns first. place is -1 if self is not a voter.
func candidates(list []Member, self string) (place int, others []string) {
	voters := slices.DeleteFunc(slices.Clone(list), func(m Member) bool { return m.Learner || len(m.PeerURLs) == 0 })
	slices.SortFunc(voters, func(a, b Member) int { return slices.Compare(a.PeerURLs, b.PeerURLs) })
	place = slices.IndexFunc(voters, func(m Member) bool { return m.ID == self })
	if place < 0 {
		return -1, nil
	}
	for i, m := range voters {
		if i != place {
			others = append(others, m.PeerURLs[0])
		}
	}
	return place, others
}
