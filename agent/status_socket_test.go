package agent

import (
	"context"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/internal/api"
)

// TestStatusSocketTakesNoOrders: every user of a board may open it.
func TestStatusSocketTakesNoOrders(t *testing.T) {
	r := startAgent(t, t.TempDir(), "alone", loopback(t, 1)[0], "")
	r.status(t, "idle", inState("idle/no-profile"))
	path := control.StatusSocketPath(control.SocketPath(r.config.RunDir))
	for _, s := range []struct {
		path string
		mode os.FileMode
	}{{path, 0o666}, {control.SocketPath(r.config.RunDir), 0o660}} {
		if info, err := os.Stat(s.path); err != nil || info.Mode().Perm() != s.mode {
			t.Errorf("%s: %v, %v; want mode %o", s.path, info, err, s.mode)
		}
	}
	everybody := http.Client{Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(context.Context, string, string) (net.Conn, error) {
			return net.Dial("unix", path)
		}}}
	for _, ask := range []struct {
		method, path string
		want         int
	}{
		{http.MethodGet, "/v1/status", http.StatusOK},
		{http.MethodGet, "/v1/explain", http.StatusOK},
		{http.MethodGet, "/v1/access", http.StatusNotFound},
		{http.MethodPost, "/v1/leave", http.StatusNotFound},
		{http.MethodPost, "/v1/restart", http.StatusNotFound},
		{http.MethodPost, "/v1/status", http.StatusMethodNotAllowed},
	} {
		req, err := http.NewRequestWithContext(t.Context(), ask.method, "http://agent"+ask.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := everybody.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if answer.StatusCode != ask.want {
			t.Errorf("%s %s: %s, want %d", ask.method, ask.path, answer.Status, ask.want)
		}
	}
	// A client that holds all connections blocks only this socket, and only briefly.
	for range api.StatusConnections {
		idle, err := net.Dial("unix", path)
		if err != nil {
			t.Fatal(err)
		}
		defer idle.Close()
	}
	begun := time.Now()
	r.status(t, "answered at the control socket", inState("idle/no-profile"))
	answer, err := everybody.Get("http://agent/v1/status")
	if err != nil {
		t.Fatalf("no answer after %v: %v", time.Since(begun), err)
	}
	answer.Body.Close()
}
