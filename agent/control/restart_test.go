package control

import (
	"context"
	"slices"
	"testing"

	"muster/bootstrap"
)

type restarter struct {
	fake
	awaited int
}

func (r *restarter) RestartAwaited(context.Context) (string, error) {
	r.awaited++
	return "", nil
}

func TestRestartAwaited(t *testing.T) {
	once := []bootstrap.Request{bootstrap.RequestRestart}
	a := &restarter{}
	c := serve(t, Handler(a))
	if err := c.RestartAwaited(t.Context()); err != nil || a.awaited != 1 || len(a.requested) != 0 {
		t.Errorf("awaited: %v; the agent heard %d awaited and %q", err, a.awaited, a.requested)
	}
	if err := c.Restart(t.Context()); err != nil || a.awaited != 1 || !slices.Equal(a.requested, once) {
		t.Errorf("requested: %v; the agent heard %d awaited and %q", err, a.awaited, a.requested)
	}
	plain := &fake{}
	if err := serve(t, Handler(plain)).RestartAwaited(t.Context()); err != nil || !slices.Equal(plain.requested, once) {
		t.Errorf("an agent that makes no difference: %v; it heard %q", err, plain.requested)
	}
}
