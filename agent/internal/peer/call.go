package peer

import (
	"context"
	"errors"
)

// ErrUnanswered reports a call whose context has ended first.
var ErrUnanswered = errors.New("timed out waiting for a response")

// Exchange is a question or its answer. Both have the same ID, which no other open question to that board has.
type Exchange interface {
	Call() (id string, isAnswer bool)
}

// call is an open question.
type call struct {
	tag       tag
	board, id string
}

// Serve registers the handler of a kind's questions, and passes the answers to their calls.
func (r *Router) Serve[M Exchange](k Kind[M], handle func(from string, question M)) {
	handle = r.onWorkers(k, handle) // an answer must not wait for slow questions
	r.Handle(k, func(from string, m M) {
		if id, isAnswer := m.Call(); !isAnswer {
			handle(from, m)
		} else if waiting, open := r.calls.LoadAndDelete(call{k.tag(), from, id}); open {
			waiting.(chan M) <- m
		}
	})
}

// Call sends a question once, and waits for the answer.
func (r *Router) Call[M Exchange](ctx context.Context, to string, k Kind[M], question M) (none M, err error) {
	answer, forget := r.Expect(to, k, question)
	defer forget()
	for sent := r.post(to, k, question); err == nil; {
		select {
		case m := <-answer:
			return m, nil
		case err = <-sent:
		case <-ctx.Done():
			err = ErrUnanswered
		}
	}
	return none, err
}

// Expect returns the first answer to a question that the caller sends itself.
func (r *Router) Expect[M Exchange](from string, k Kind[M], question M) (answer <-chan M, forget func()) {
	id, _ := question.Call()
	c, waiting := call{k.tag(), from, id}, make(chan M, 1)
	r.calls.Store(c, waiting)
	return waiting, func() { r.calls.CompareAndDelete(c, waiting) }
}
