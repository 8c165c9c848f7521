// Package peer carries messages between boards over gossip, so that each feature does not need its own encoding and
// routing. It supports three patterns:
//
//   - For a one-way message, declare a [Kind] and register its receiver with [Router.Handle].
//   - For a request with an answer, declare a Kind, and use [Router.Serve] and [Router.Call].
//   - For data that all boards share, declare a [Record]. Use a [Replica] if the data is also stored in the same form.
//
// The agent's loop registers all kinds when it starts, and calls [Router.Receive]. It must not use [Router.Send] or
// [Router.Call], because they block. Any goroutine may use the rest.
package peer

import (
	"errors"
	"sync"

	"github.com/rs/zerolog"

	"muster/discovery"
)

// Transport is the part of [discovery.Gossip] that carries messages.
type Transport interface {
	Send(board string, payload []byte) error
	SendDatagram(board string, payload []byte) error
	SetShared([]byte)
}

var errOffline = errors.New("gossip is not running on this board")

// backlog is how many messages of one kind may wait for its workers.
const backlog = 64

// handler decodes and handles a message.
type handler func(from string, payload []byte)

// Router passes messages between a transport and their handlers. Its zero value is not connected.
type Router struct {
	Log zerolog.Logger

	handlers map[tag]handler
	calls    sync.Map // from call to a channel of its kind's type
	posts    sync.WaitGroup

	mu        sync.Mutex
	transport Transport
	shared    sharedState
}

// Connect sets the transport. Nothing is shared over it until [Router.SharePlan].
func (r *Router) Connect(t Transport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.transport, r.shared.plan = t, nil
}

// Disconnect drops the transport, and waits for the posted messages.
func (r *Router) Disconnect() {
	r.Connect(nil)
	r.posts.Wait()
}

// Receive passes a message to the handler of its kind. It returns an error only if the format is too new.
func (r *Router) Receive(in discovery.Message) error {
	t, err := tagOf(in.Payload)
	switch exact, byKey := r.handlers[t], r.handlers[tag{key: t.key}]; {
	case err != nil:
	case in.Shared:
		r.shared.receive(in)
	case exact != nil:
		exact(in.From, in.Payload)
	case byKey != nil:
		byKey(in.From, in.Payload)
	default:
		r.Log.Debug().Str("from", in.From).Msg("ignoring a message of an unknown type from another board, which may " +
			"run a newer version of Muster")
	}
	return err
}

// Handle registers the handler of a kind.
func (r *Router) Handle[M any](k Kind[M], handle func(from string, m M)) {
	if r.handlers == nil {
		r.handlers = map[tag]handler{}
	}
	r.handlers[k.tag()] = r.onWorkers(k, r.decoding(k, handle))
}

func (r *Router) decoding[M any](k Kind[M], handle func(from string, m M)) handler {
	return func(from string, payload []byte) {
		m, err := k.decode(payload)
		if err != nil {
			r.Log.Debug().Err(err).Str("from", from).Stringer("type", k.tag()).Msg("could not decode a message from " +
				"another board, so the message is ignored")
			return
		}
		handle(from, m)
	}
}

// onWorkers gives h workers of its own, if the kind has any.
func (r *Router) onWorkers[M, In any](k Kind[M], h func(string, In)) func(string, In) {
	if k.Workers == 0 {
		return h
	}
	accepted, working := make(chan struct{}, k.Workers+backlog), make(chan struct{}, k.Workers)
	return func(from string, in In) {
		select {
		case accepted <- struct{}{}:
			go func() {
				working <- struct{}{}
				h(from, in)
				<-working
				<-accepted
			}()
		default:
			r.Log.Debug().Str("from", from).Stringer("type", k.tag()).Msg("dropped a message from another board, " +
				"because the queue is full. No action is needed")
		}
	}
}

// Send returns when the board's kernel has taken the message. A failure may take seconds, and is also logged.
func (r *Router) Send[M any](to string, k Kind[M], m M) error { return <-r.post(to, k, m) }

// Post is Send in the background. The caller repeats a message that matters.
func (r *Router) Post[M any](to string, k Kind[M], m M) { r.post(to, k, m) }

func (r *Router) post[M any](to string, k Kind[M], m M) <-chan error {
	result := make(chan error, 1)
	done := func(level zerolog.Level, err error) {
		if err != nil {
			r.Log.WithLevel(level).Err(err).Str("to", to).Stringer("type", k.tag()).Msg("could not send a message to " +
				"another board. No action is needed unless this repeats while both boards are online. In that case, " +
				"run `agent doctor`")
		}
		result <- err
	}
	payload, err := k.encode(m)
	r.mu.Lock()
	defer r.mu.Unlock()
	// Boards that are off are routine. A message that can never be sent is a bug.
	switch t := r.transport; {
	case err != nil:
		done(zerolog.ErrorLevel, err)
	case t == nil:
		done(zerolog.DebugLevel, errOffline)
	case k.datagram:
		r.posts.Go(func() { done(zerolog.DebugLevel, t.SendDatagram(to, payload)) })
	default:
		r.posts.Go(func() { done(zerolog.DebugLevel, t.Send(to, payload)) })
	}
	return result
}
