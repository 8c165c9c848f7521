package control

import "context"

type waitKey struct{}

type waitListener struct{ say func(why error) }

// OnWait returns a context that makes a restore call say whenever it begins to wait for something. It works both in the
// client and in the agent.
func OnWait(ctx context.Context, say func(why error)) context.Context {
	return context.WithValue(ctx, waitKey{}, &waitListener{say})
}

// SayWait tells the function that was registered with [OnWait], if there is one, what a restore is waiting for and what
// would help.
func SayWait(ctx context.Context, why error) {
	if l, ok := ctx.Value(waitKey{}).(*waitListener); ok {
		l.say(why)
	}
}
