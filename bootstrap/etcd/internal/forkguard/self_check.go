package forkguard

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"muster/bootstrap/etcd/internal/embedded"
)

// CheckRaftLines makes a raft node in memory log each line that the guard reads, and returns an error if a guard misses
// one. It runs before the member starts, because [Guard.Verify] comes too late for the entries that a leader has
// already replaced. The node has no clock, so the result depends on the build alone.
func CheckRaftLines(options ...zap.Option) error {
	g := &Guard{trusted: []uint64{0}}
	node := raft.RestartNode(&raft.Config{ID: 1, ElectionTick: 2, HeartbeatTick: 1, MaxSizePerMsg: 1,
		MaxInflightMsgs: 1, Storage: raft.NewMemoryStorage(),
		Logger: etcdserver.NewRaftLoggerZap(g.Watch(zap.NewNop()).WithOptions(options...).Named("raft"))})
	defer node.Stop()
	for _, step := range []struct {
		line       string
		kind       raftpb.MessageType
		from, term uint64
	}{
		{votedLine, raftpb.MsgVote, 2, 4},
		{electedLine, raftpb.MsgHeartbeat, 2, 4},
		{changedLine, raftpb.MsgHeartbeat, 3, 4},
		{higherLine, raftpb.MsgHeartbeat, 3, 5},
		{lostLine, raftpb.MsgVote, 2, 6},
	} {
		g.led = 0
		err := node.Step(context.Background(), &raftpb.Message{Type: &step.kind, From: &step.from, Term: &step.term})
		node.Status() // returns when the node has handled the message and is idle
		seen := g.led == step.term
		if step.kind == raftpb.MsgVote {
			seen = g.voted == [2]uint64{step.term, step.from} && !g.leader
		}
		if err != nil || !seen {
			return errors.Join(fmt.Errorf("raft does not log %q, which Muster needs to detect diverged data", step.line), err)
		}
	}
	return nil
}

// Verify returns an error if the running server has a leader that the guard never saw. No race causes a false alarm:
// the goroutine that answers for the status has logged its leader before (raft v3.7.0 node.go, run), the guard is asked
// afterwards, and terms only rise.
func (g *Guard) Verify() error {
	status, ok := embedded.RaftStatus()
	if !ok {
		return errors.New("etcd does not publish raft's status, which Muster needs to detect diverged data")
	}
	if seen, _ := g.LastLeader(); status.Lead != raft.None && seen < status.GetTerm() {
		return fmt.Errorf("the check for diverged data did not see member %x become the leader of term %d", status.Lead,
			status.GetTerm())
	}
	return nil
}
