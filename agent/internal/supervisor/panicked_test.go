package supervisor

import (
	"testing"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// TestPanicInAShutdown: nobody handles reports any more, and the stack arrives before Shutdown returns.
func TestPanicInAShutdown(t *testing.T) {
	const child = `crash() { printf 'panic: nil\ngoroutine 7 [running]:\nmvcc.put(0x1)\n\tkv.go:7 +0x1\n' >&2; exit 2; }
trap crash TERM; echo '{"event":"started"}'; while sleep 0.05; do :; done`
	e := New([]string{"sh", "-c", child}, zerolog.Nop())
	var stack string
	e.Panicked = func(exit etcd.Exit) { stack = exit.Stack }
	e.Start(t.Context(), etcd.Config{}, nil)
	e.until(t, "started", e.isIn(bootstrap.ProcRunning))
	if err := e.Shutdown(); err != nil || stack != "mvcc.put kv.go:7" {
		t.Errorf("stack %q, %v", stack, err)
	}
}
