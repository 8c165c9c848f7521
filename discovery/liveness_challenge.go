package discovery

import (
	"context"
	"crypto/rand"
	"errors"
	mathrand "math/rand/v2"
	"net/netip"
	"sync"
	"time"
)

// Gossip is encrypted, and nothing in it says when it was sent. Whoever records a packet can play it again later
// without the key: a dead board would live, a former life would seem to be the present one. So a board that comes, or
// that shows another life, counts only once it has answered a fresh question at the address where it is shown.

const (
	nonceSize = 16
	// proofFirst is how long an answer by datagram may take; then the question goes over a stream, because some
	// networks lose datagrams.
	proofFirst = 300 * time.Millisecond
	proofAgain = 2 * time.Second
	// maxAnswering bounds the answers that are on their way over streams.
	maxAnswering = 64
)

// nonce is a question, and what the answer must repeat.
type nonce [nonceSize]byte

// unproven is a node that waits for its question.
type unproven struct {
	name    string
	at      netip.AddrPort
	tries   int
	urgent  bool            // nobody can vouch for it
	settled <-chan struct{} // closed when it needs none any more
}

func (n unproven) waits() bool {
	select {
	case <-n.settled:
		return false
	default:
		return true
	}
}

// prove has a board that is shown asked until it answers, others vouch for it, or it is not shown any more.
func (l *liveness) prove(n unproven) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n.urgent {
		l.urgent = append(l.urgent, n)
	} else {
		l.queue = append(l.queue, n)
	}
	poke(l.queued)
}

// next takes a node from the queue: an urgent one, or else any one. Boards that all ask in the same order have the
// same ones to vouch for.
func (l *liveness) next() (n unproven, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.urgent) > 0 {
		if n, l.urgent = l.urgent[0], l.urgent[1:]; n.waits() {
			return n, true
		}
	}
	for len(l.queue) > 0 {
		i, last := mathrand.IntN(len(l.queue)), len(l.queue)-1
		n, l.queue[i] = l.queue[i], l.queue[last]
		l.queue = l.queue[:last]
		if n.waits() {
			return n, true
		}
	}
	return n, false
}

// askQueued asks maxAsking nodes at a time. Others vouch for most nodes of a large fleet before it is their turn.
func (l *liveness) askQueued(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case l.asking <- struct{}{}:
		}
		n, ok := l.next()
		for ; !ok; n, ok = l.next() {
			select {
			case <-ctx.Done():
				return
			case <-l.queued:
			}
		}
		backlogged := len(l.asking) == maxAsking
		l.background.start(func(ctx context.Context) { l.ask(ctx, n, backlogged) })
	}
}

// ask asks once, waits for the answer, and queues the node again if none came. It frees its place among those that ask
// after proofFirst: most that do not answer by then are gone.
func (l *liveness) ask(ctx context.Context, n unproven, backlogged bool) {
	way, wait := l.howToAsk(n, backlogged)
	// One at a time: the answers are long, and name mostly the same boards.
	if way == byDatagram && backlogged && l.vouching.CompareAndSwap(false, true) {
		way = byDatagramAndOthers
	}
	free := sync.OnceFunc(func() {
		if way == byDatagramAndOthers {
			l.vouching.Store(false)
		}
		<-l.asking
	})
	defer free()
	defer time.AfterFunc(l.slower*proofFirst, free).Stop() // a stream to a dead board takes longer even to fail
	forget, err := l.sendChallenge(n.name, n.at, way)
	defer forget()
	if err != nil {
		l.bridge.log.Trace().Err(err).Str("node", n.name).Msg("could not send a liveness probe to a board, which may " +
			"be offline. No action is needed")
	}
	l.await(ctx, n.name, wait)
	if n.tries++; n.waits() {
		l.nat.suspect(n)
		l.prove(n)
	}
}

// sendChallenge sends a fresh question to a node. Its answer counts until forget is called.
func (l *liveness) sendChallenge(name string, at netip.AddrPort, way byte) (forget func(), err error) {
	var question nonce
	rand.Read(question[:])
	l.mu.Lock()
	l.questions[question] = name
	l.mu.Unlock()
	forget = func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.questions, question)
	}
	return forget, l.post(at, name, way == byStream, frameOf(frameQuestion, l.board, l.self,
		append([]byte{way}, question[:]...)))
}

// await ends when a board needs not be asked any more, or after so long.
func (l *liveness) await(ctx context.Context, name string, most time.Duration) {
	select {
	case <-ctx.Done():
	case <-l.view.settled(name):
	case <-time.After(most):
	}
}

// The way that a question came, as its first byte: the answer takes the same.
const (
	byDatagram byte = iota
	byStream
	byDatagramAndOthers // and the board says for whom else it vouches
)

var errQuestion = errors.New("not a valid liveness probe or reply")

// answer repeats the question together with this board's current metadata.
func (l *liveness) answer(from string, at netip.AddrPort, question []byte) error {
	if len(question) != 1+nonceSize {
		return errQuestion
	}
	select {
	case <-l.ready:
	default:
		return nil // it asks again
	}
	if question[0] == byDatagramAndOthers {
		l.vouch(from, at, question[1:])
	}
	// An answer without metadata says that this board is leaving.
	b := frameOf(frameAnswer, l.board, l.self, append(question[1:], l.metadata()...))
	if question[0] != byStream {
		return l.post(at, nodeName(from, at), false, b)
	}
	select {
	case l.answering <- struct{}{}:
	default:
		return nil // it asks again
	}
	// memberlist reads the next message only when this one is dealt with.
	go func() {
		defer func() { <-l.answering }()
		if err := l.post(at, nodeName(from, at), true, b); err != nil {
			l.bridge.log.Trace().Err(err).Str("board", from).Msg("could not reply to a liveness probe from another " +
				"board, which will ask again")
		}
	}()
	return nil
}

// hearAnswer records the metadata of a board that has just repeated a question.
func (l *liveness) hearAnswer(payload []byte) error {
	if len(payload) < nonceSize {
		return errQuestion
	}
	l.mu.Lock()
	name, asked := l.questions[nonce(payload[:nonceSize])]
	l.mu.Unlock()
	if asked && len(payload) == nonceSize {
		if l.view.gone(name) {
			l.news()
		}
		return nil
	}
	metadata, err := ReadMetadata(payload[nonceSize:])
	if err != nil {
		return err
	}
	if asked && l.view.proved(name, metadata) {
		l.news()
	}
	return nil
}
