package etcd

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/raft/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"muster/bootstrap/etcd/internal/embedded"
	"muster/bootstrap/etcd/internal/tcpsock"
)

const (
	// firstReconnect is how long refusals must contradict raft. Until HealthInterval has passed, a voter that has just
	// connected explains them.
	firstReconnect = HealthInterval + time.Second
	// lastReconnect is the longest pause between two attempts. The pauses grow, because a peer that is blocked in one
	// direction looks the same, and reconnecting does not help it.
	lastReconnect = time.Minute
)

// peerReconnector works around etcd-io/etcd#14523. A request on an old connection can fail after a peer's streams have
// returned. etcd then counts the peer as inactive until it connects again, which a healthy peer never does. Raft
// ignores that flag, but etcd refuses membership changes as unhealthy (etcd v3.7.5
// server/etcdserver/api/rafthttp/pipeline.go, handle).
//
// So a leader that keeps refusing while raft hears enough voters closes the connections on its peer port. The peers
// dial again, and etcd's check then decides as usual.
type peerReconnector struct {
	peerURL string
	lg      *zap.Logger

	mu       sync.Mutex
	refusals unexplainedRefusals
}

func (p *peerReconnector) options() []grpc.ServerOption {
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, _ *grpc.UnaryServerInfo,
		next grpc.UnaryHandler) (any, error) {
		response, err := next(ctx, request)
		if errors.Is(err, rpctypes.ErrGRPCUnhealthy) {
			p.refused()
		}
		return response, err
	})}
}

func (p *peerReconnector) refused() {
	if status, _ := embedded.RaftStatus(); !hearsSpareVoter(status) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.refusals.add(time.Now()) {
		return
	}
	sockets, err := tcpsock.At(p.peerURL)
	if err != nil {
		p.lg.Warn("could not list the connections on etcd's peer port. Will retry", zap.Error(err))
		return
	}
	p.lg.Warn("etcd keeps refusing a membership change as unhealthy, although the voters respond. Closing their " +
		"connections so that they reconnect. No action is needed")
	for fd := range sockets {
		tcpsock.Shutdown(fd, tcpsock.Inode(fd))
	}
}

// hearsSpareVoter reports whether a leader hears as many voters as etcd requires before it adds or removes a member
// (etcd v3.7.5 server/etcdserver/server.go, mayAddMember and mayRemoveMember). A follower knows of no voter.
func hearsSpareVoter(status raft.Status) bool {
	voters, heard := 0, 0
	for id, p := range status.Progress {
		if p.IsLearner {
			continue
		}
		voters++
		if p.RecentActive || id == status.ID {
			heard++
		}
	}
	return heard > (voters+1)/2
}

// unexplainedRefusals is a series of refusals that contradict raft. A pause of HealthInterval ends the series.
type unexplainedRefusals struct {
	last  time.Time
	due   time.Time // of the next reconnection
	pause time.Duration
}

// add records a refusal, and reports whether it is time to reconnect.
func (r *unexplainedRefusals) add(now time.Time) bool {
	if now.Sub(r.last) > HealthInterval {
		*r = unexplainedRefusals{due: now.Add(firstReconnect), pause: firstReconnect}
	}
	r.last = now
	if now.Before(r.due) {
		return false
	}
	r.pause = min(2*r.pause, lastReconnect)
	r.due = now.Add(r.pause)
	return true
}
