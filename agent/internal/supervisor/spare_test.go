package supervisor

import (
	"context"
	"testing"

	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// withSpare is a runner that expects a start, and the child that it has launched for it.
func withSpare(t *testing.T) (*Runner, *etcd.Child) {
	t.Helper()
	r := testRunner(t)
	r.Expect(true)
	child := r.spare.child
	if r.Expect(true); child == nil || r.spare.child != child {
		t.Fatalf("launched %p, and then %p", child, r.spare.child)
	}
	return r, child
}

func TestSpareBecomesTheMember(t *testing.T) {
	r, child := withSpare(t)
	r.Start(t.Context(), alone(t), nil)
	r.Expect(true)
	r.until(t, "ready", func() bool { return r.ready })
	if r.child != child || r.spare.child != nil {
		t.Errorf("launched ahead %p, runs %p, waits %p", child, r.child, r.spare.child)
	}
}

func TestSpareEndsWhenNoStartComes(t *testing.T) {
	for name, end := range map[string]func(*Runner){
		"the plan names other boards": func(r *Runner) { r.Expect(false); r.workers.Wait() },
		"the agent ends":              func(r *Runner) { _ = r.Stop() },
		"the start is called off": func(r *Runner) {
			c := alone(t)
			r.Start(t.Context(), c, func(ctx context.Context) { <-ctx.Done() })
			r.End(false)
			r.until(t, "ended", r.isIn(bootstrap.ProcStopped))
			if wholefile.Exists(c.Dir) {
				t.Error("etcd was started all the same")
			}
		},
	} {
		r, child := withSpare(t)
		end(r)
		select {
		case <-child.Done():
		default:
			t.Errorf("%s: the child lives on", name)
		}
		if r.proc != bootstrap.ProcStopped || r.crashes != 0 || len(r.Reports) != 0 {
			t.Errorf("%s: its end counts as that of a member: %+v", name, r)
		}
	}
}

func TestDeadSpareIsNotACrash(t *testing.T) {
	r, child := withSpare(t)
	child.Kill()
	if r.Expect(true); r.spare.child != child {
		t.Error("a child that dies would be launched at every pass of the loop")
	}
	r.Start(t.Context(), alone(t), nil)
	r.until(t, "ready", func() bool { return r.ready })
	if r.crashes != 0 {
		t.Errorf("%d crashes", r.crashes)
	}
}
