package supervisor

import (
	"context"
	"testing"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/wholefile"
)

// withPrelaunched returns a supervisor that expects a start, and the child that it has launched.
func withPrelaunched(t *testing.T) (*Etcd, *etcd.Child) {
	t.Helper()
	e := testSupervisor(t)
	e.Prelaunch(true)
	child := e.prelaunched.child
	if e.Prelaunch(true); child == nil || e.prelaunched.child != child {
		t.Fatalf("launched %p, and then %p", child, e.prelaunched.child)
	}
	return e, child
}

func TestPrelaunchedChildBecomesTheMember(t *testing.T) {
	e, child := withPrelaunched(t)
	e.Start(t.Context(), singleMember(t), nil)
	e.Prelaunch(true)
	e.until(t, "ready", func() bool { return e.ready })
	if e.child != child || e.prelaunched.child != nil {
		t.Errorf("launched ahead %p, runs %p, waits %p", child, e.child, e.prelaunched.child)
	}
}

func TestPrelaunchedChildEndsWhenNoStartComes(t *testing.T) {
	for name, end := range map[string]func(*Etcd){
		"the plan names other boards": func(e *Etcd) { e.Prelaunch(false); e.workers.Wait() },
		"the agent ends":              func(e *Etcd) { _ = e.Shutdown() },
		"the start is called off": func(e *Etcd) {
			c := singleMember(t)
			e.Start(t.Context(), c, func(ctx context.Context) error { <-ctx.Done(); return nil })
			e.Stop(false)
			e.until(t, "ended", e.isIn(bootstrap.ProcStopped))
			if wholefile.Exists(c.Dir) {
				t.Error("etcd was started all the same")
			}
		},
	} {
		e, child := withPrelaunched(t)
		end(e)
		select {
		case <-child.Done():
		default:
			t.Errorf("%s: the child lives on", name)
		}
		if e.proc != bootstrap.ProcStopped || e.crashes != 0 || len(e.Reports) != 0 {
			t.Errorf("%s: its end counts as that of a member: %+v", name, e)
		}
	}
}

func TestDeadPrelaunchedChildIsNotACrash(t *testing.T) {
	e, child := withPrelaunched(t)
	child.Kill()
	if e.Prelaunch(true); e.prelaunched.child != child {
		t.Error("a child that dies would be launched at every pass of the loop")
	}
	e.Start(t.Context(), singleMember(t), nil)
	e.until(t, "ready", func() bool { return e.ready })
	if e.crashes != 0 {
		t.Errorf("%d crashes", e.crashes)
	}
}
