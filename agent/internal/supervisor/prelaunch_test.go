package supervisor

import (
	"context"
	"testing"

	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// withSpare is a runner that expects a start, and the child that it has launched for it.
func withSpare(t *testing.T) (*Etcd, *etcd.Child) {
	t.Helper()
	r := testSupervisor(t)
	r.Prelaunch(true)
	child := r.prelaunched.child
	if r.Prelaunch(true); child == nil || r.prelaunched.child != child {
		t.Fatalf("launched %p, and then %p", child, r.prelaunched.child)
	}
	return r, child
}

func TestSpareBecomesTheMember(t *testing.T) {
	r, child := withSpare(t)
	r.Start(t.Context(), alone(t), nil)
	r.Prelaunch(true)
	r.until(t, "ready", func() bool { return r.ready })
	if r.child != child || r.prelaunched.child != nil {
		t.Errorf("launched ahead %p, runs %p, waits %p", child, r.child, r.prelaunched.child)
	}
}

func TestSpareEndsWhenNoStartComes(t *testing.T) {
	for name, end := range map[string]func(*Etcd){
		"the plan names other boards": func(r *Etcd) { r.Prelaunch(false); r.workers.Wait() },
		"the agent ends":              func(r *Etcd) { _ = r.Shutdown() },
		"the start is called off": func(r *Etcd) {
			c := alone(t)
			r.Start(t.Context(), c, func(ctx context.Context) { <-ctx.Done() })
			r.Stop(false)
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
	if r.Prelaunch(true); r.prelaunched.child != child {
		t.Error("a child that dies would be launched at every pass of the loop")
	}
	r.Start(t.Context(), alone(t), nil)
	r.until(t, "ready", func() bool { return r.ready })
	if r.crashes != 0 {
		t.Errorf("%d crashes", r.crashes)
	}
}
