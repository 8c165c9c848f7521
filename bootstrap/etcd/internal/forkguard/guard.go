package forkguard

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"muster/bootstrap"
)

// Guard ends the process before raft follows a leader of an era that is not trusted. Such a leader would count
// this member's committed entries as its own, or replace its database with a snapshot.
//
// embed offers no hook into raft. But raft logs each vote and each new leader from its own goroutine, before it hands
// out anything to store or send (raft v3.7.0 node.go, run). So the guard is a log core. self_check.go makes
// sure that it still understands those lines.
type Guard struct {
	refuse func(why string) // must not return

	mu      sync.Mutex
	trusted []uint64
	voted   [2]uint64 // the term and the candidate of the last vote for a log of a trusted era
	led     uint64    // the term of the last leader that was followed; 0: none
	leader  bool      // that leader still leads
}

// New returns a guard that follows leaders of the trusted term ranges, or the first leader if none are given. It calls
// refuse for any other leader, and refuse must not return.
func New(trusted []uint64, refuse func(why string)) *Guard {
	return &Guard{trusted: trusted, refuse: refuse}
}

// Raft's log lines that the guard reads.
const (
	votedLine   = "%x [logterm: %d, index: %d, vote: %x] cast MsgVote for %x [logterm: %d, index: %d] at term %d"
	higherLine  = "%x [term: %d] received a %s message with higher term from %x [term: %d]"
	electedLine = "raft.node: %x elected leader %x at term %d"
	changedLine = "raft.node: %x changed leader from %x to %x at term %d"
	lostLine    = "raft.node: %x lost leader %x at term %d"
)

// Watch returns a logger that also shows raft's lines to the guard, whatever the log level.
func (g *Guard) Watch(lg *zap.Logger) *zap.Logger {
	return lg.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core { return guardedCore{c, g} }))
}

// read takes one line of raft's log.
func (g *Guard) read(line string) {
	var self, other, term, logTerm, skip uint64
	var kind string
	scans := func(_ int, err error) bool { return err == nil }
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case scans(fmt.Sscanf(line, votedLine, &self, &skip, &skip, &skip, &other, &logTerm, &skip, &term)):
		// Within one era raft's own rule holds: a log that gets this vote has all committed entries.
		if slices.Contains(g.trusted, bootstrap.Era(logTerm)) {
			g.voted = [2]uint64{term, other}
		}
	case scans(fmt.Sscanf(line, higherLine, &self, &skip, &kind, &other, &term)):
		// Raft logs no new leader if the same member leads again.
		if kind == "MsgApp" || kind == "MsgHeartbeat" || kind == "MsgSnap" {
			g.follow(self, other, term)
		}
	case scans(fmt.Sscanf(line, electedLine, &self, &other, &term)),
		scans(fmt.Sscanf(line, changedLine, &self, &skip, &other, &term)):
		g.follow(self, other, term)
	case scans(fmt.Sscanf(line, lostLine, &self, &other, &term)):
		g.leader = false
	}
}

func (g *Guard) follow(self, leader, term uint64) {
	era := bootstrap.Era(term)
	if leader == self && len(g.trusted) > 0 && !slices.Contains(g.trusted, era) && !bootstrap.OpensEra(term) {
		// The term may have come from the other side of a fork, which has written its own entries in this era.
		g.refuse(fmt.Sprintf("this member was elected in term %d, but may be missing another leader's writes. etcd "+
			"stopped as a precaution, and the agent compares the members' raft logs automatically", term))
		return
	}
	if leader != self && g.voted != [2]uint64{term, leader} && len(g.trusted) > 0 && !slices.Contains(g.trusted, era) {
		g.refuse(fmt.Sprintf("member %x is the leader in term %d, but it may be missing entries that this member has "+
			"committed. etcd stopped as a precaution, and the agent compares the members' raft logs automatically", leader, term))
		return
	}
	g.trusted, g.led, g.leader = []uint64{era}, term, true
}

// LastLeader returns the term of the last leader, and whether that member still leads.
func (g *Guard) LastLeader() (term uint64, leads bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.led, g.leader
}

// guardedCore passes raft's lines to the guard before the level and the sampler can drop them.
type guardedCore struct {
	zapcore.Core
	guard *Guard
}

func (c guardedCore) Enabled(l zapcore.Level) bool {
	return l >= zapcore.InfoLevel || c.Core.Enabled(l)
}

func (c guardedCore) With(fields []zapcore.Field) zapcore.Core {
	return guardedCore{c.Core.With(fields), c.guard}
}

func (c guardedCore) Check(e zapcore.Entry, ce *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if e.Level == zapcore.InfoLevel && strings.HasSuffix(e.LoggerName, "raft") {
		c.guard.read(e.Message)
	}
	return c.Core.Check(e, ce)
}
