package action

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"aead.dev/minisign"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/ownerkey"
	"muster/internal/signed"
)

// board accepts an action, and lets a test say what follows from it and from its withdrawal.
type board struct {
	accepted, withdrawn func(*control.ActionState) error

	mu    sync.Mutex
	state control.ActionState
}

func (b *board) Register(s *control.Server) {
	s.Handle(control.GetActionState, b.ActionState)
	s.Accept(control.Act, b.Act)
}

func (b *board) ActionState(context.Context, control.BoardRef) (control.ActionState, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.state, nil
}

func (b *board) Act(_ context.Context, r control.ActionRequest) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.state.Root.ID = r.Signed.ID(); r.Withdraw {
		return b.withdrawn(&b.state)
	}
	return b.accepted(&b.state)
}

// perform signs an action that never completes for b.
func perform(t *testing.T, a signed.Action, b *board) *exit.Failure {
	t.Helper()
	h := clitest.New(t)
	h.Global.RunDir = h.RunDir
	public, private, errKey := minisign.GenerateKey(nil)
	text, errText := private.MarshalText()
	path := t.TempDir() + "/owner.key"
	l, errListen := net.Listen("unix", control.SocketPath(h.RunDir))
	if err := errors.Join(errKey, errText, errListen, os.WriteFile(path, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	key, err := ownerkey.Options{Key: path}.Load(t.Context(), h.App)
	if err != nil {
		t.Fatal(err)
	}
	a.Target = signed.Target{Board: "a", Nonce: "n", Boot: "1"}
	b.state = control.ActionState{Status: agenttest.Healthy(), Target: a.Target, Keys: []string{public.String()}}
	r := Request{Before: b.state, app: h.App, action: a, key: key}
	server := &http.Server{Handler: agenttest.Handler(b)}
	go func() { _ = server.Serve(l) }()
	defer server.Close()
	return exit.Of(r.Perform(t.Context(), true, "", time.Minute, func(control.ActionState) bool { return false }))
}

func TestPerform_CtrlCWithdrawsAReboot(t *testing.T) {
	ctrlC := func(*control.ActionState) error { return syscall.Kill(os.Getpid(), syscall.SIGINT) }
	for _, c := range []struct {
		name      string
		withdrawn func(*control.ActionState) error
		want      string
	}{
		{"in time", func(s *control.ActionState) error { s.Root.Ended, s.Root.Code = true, exit.Failed; return nil },
			"will not reboot"},
		{"shutting down", func(s *control.ActionState) error { s.Root.Ended = true; return nil }, "had already begun"},
		{"back again", func(s *control.ActionState) error { s.Target.Boot = "2"; return nil }, "had already begun"},
		{"not reachable", func(*control.ActionState) error { return errors.New("offline") }, "may still reboot within 10m"},
	} {
		f := perform(t, signed.Action{Verb: signed.Reboot, Timeout: 10 * time.Minute},
			&board{accepted: ctrlC, withdrawn: c.withdrawn})
		if got := f.Error() + ": " + f.Hint.String(); f.Code != exit.Failed || !strings.Contains(got, c.want) {
			t.Errorf("%s: exit %d, %s", c.name, f.Code, got)
		}
	}
}

func TestPerform_APowerCutEndsARenaming(t *testing.T) {
	f := perform(t, signed.Action{Verb: signed.Hostname, Name: "shelf"},
		&board{accepted: func(s *control.ActionState) error { s.Target.Boot = "2"; return nil }})
	if f.Code != exit.Failed || !strings.Contains(f.Error(), "restarted before") {
		t.Errorf("exit %d, %v", f.Code, f)
	}
}
