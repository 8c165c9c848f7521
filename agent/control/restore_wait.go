package control

import "context"

type waitKey struct{}

type waitListener struct{ say func(why string) }

// OnWait returns a context under which a restore calls say when it begins to wait. It works on both sides of the socket.
// An older agent reports nothing.
func OnWait(ctx context.Context, say func(why string)) context.Context {
	return context.WithValue(ctx, waitKey{}, &waitListener{say})
}

// SayWait tells the listener of [OnWait], if there is one, what a restore waits for and what helps.
func SayWait(ctx context.Context, why string) {
	if l, ok := ctx.Value(waitKey{}).(*waitListener); ok {
		l.say(why)
	}
}
