package agent

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/internal/api"
	"muster/profiles"
)

// TestStatusSocketTakesNoRequests: every user of a board may open it.
func TestStatusSocketTakesNoRequests(t *testing.T) {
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
	everybody := clientOf(path)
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

func clientOf(socket string) *http.Client {
	return &http.Client{Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }}}
}

func TestStatusSocketShowsNoQueryOfACheck(t *testing.T) {
	at := loopback(t, 1)[0]
	app := httptest.NewServer(http.NotFoundHandler())
	defer app.Close()
	url := app.URL + "/?token=private"
	r := startAgent(t, t.TempDir(), "alone", at, writeProfile(t, profiles.NewOptions{Cluster: "lab", Boards: 1, Voters: 1},
		"checks: []", `checks: ["`+url+`"]`, "mdns: true", "mdns: false", "127.0.0.1:", at.String()+":"))
	r.status(t, "a warning", func(s control.Status) bool {
		return strings.Contains(strings.Join(s.Board.WarningIDs, " "), "application/down")
	})
	everybody := clientOf(control.StatusSocketPath(control.SocketPath(r.config.RunDir)))
	for _, path := range []string{"status", "explain", "events?after=0", "reports", "reports?probe"} {
		answer, err := everybody.Get("http://agent/v1/" + path)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		if strings.Contains(string(text), "token=private") || !strings.Contains(string(text), app.URL+"/?...") {
			t.Errorf("%s: %s", path, text)
		}
	}
	if got, err := r.client.Ask(t.Context(), control.GetReports); err != nil || !strings.Contains(got.Boards[0].Settings["rollout.checks"], url) {
		t.Errorf("`agent profile apply` would compare with %+v, %v", got.Boards, err)
	}
}
