package discovery

import (
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/rs/zerolog"
)

// liveness finds out which boards live, where memberlist's own datagrams do not tell for certain. It asks boards that
// are shown, and those that are about to be declared dead. It tells those that are suspected, and answers when it is
// asked.
type liveness struct {
	board      string // this one
	self       netip.AddrPort
	slower     time.Duration // see Config.slower
	expected   int
	budget     budget
	view       *view
	bridge     *logBridge
	background *background
	nat        *natCheck
	metadata   func() []byte // of this board; nil: it leaves
	news       func()        // called when the view has changed

	list  *memberlist.Memberlist
	ready chan struct{} // closed when list is there

	mu        sync.Mutex
	questions map[nonce]string     // by what was asked: the node that is to answer
	telling   map[string]time.Time // the nodes that are being told that they are suspected, and when they last were
	queue     []unproven
	urgent    []unproven    // asked before those
	queued    chan struct{} // wakes askQueued
	asking    chan struct{} // holds one for each first question that waits for its answer
	vouching  atomic.Bool   // a board is being asked for whom it vouches
	answering chan struct{} // holds one for each answer on its way
}

func (g *Gossip) newLiveness() *liveness {
	return &liveness{
		board: g.config.Metadata.Board, self: g.config.self(), view: g.view, bridge: g.bridge, background: g.background,
		news: g.viewChanged, slower: g.config.slower(), nat: g.nat, budget: newBudget(g.config),
		expected: g.config.Expected,
		metadata: func() []byte {
			if g.background.running.Err() != nil {
				return nil
			}
			g.mu.Lock()
			defer g.mu.Unlock()
			return g.metadata.Text()
		},
		ready:     make(chan struct{}),
		questions: map[nonce]string{},
		telling:   map[string]time.Time{},
		queued:    make(chan struct{}, 1),
		asking:    make(chan struct{}, maxAsking),
		answering: make(chan struct{}, maxAnswering),
	}
}

// begins lets boards be asked and told.
func (l *liveness) begins(list *memberlist.Memberlist) {
	l.list = list
	close(l.ready)
}

// started waits until this board can ask others; false if ctx ends first.
func (l *liveness) started(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-l.ready:
		return true
	}
}

func (l *liveness) post(to netip.AddrPort, name string, stream bool, b []byte) error {
	node := &memberlist.Node{Name: name, Addr: to.Addr().AsSlice(), Port: to.Port()}
	if stream {
		return l.list.SendReliable(node, b)
	}
	return l.list.SendBestEffort(node, b)
}

// hear takes in questions and answers, which are no messages for the agent. It reports whether b was one.
func (l *liveness) hear(b []byte) bool {
	if len(b) == 0 || b[0] == frameMessage {
		return false
	}
	from, at, payload, err := unframe(b)
	switch {
	case err != nil:
	case b[0] == frameQuestion:
		err = l.answer(from, at, payload)
	case b[0] == frameVouch:
		err = l.hearVouch(payload)
	case b[0] == frameNAT:
		err = l.hearNAT(from, at, payload)
	default:
		err = l.hearAnswer(payload)
	}
	if err != nil {
		l.bridge.line(zerolog.DebugLevel, "dropped a liveness message (a check between boards that they are online, "+
			"which is repeated automatically): "+err.Error())
	}
	return true
}
