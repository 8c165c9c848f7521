package rollouts

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
)

func TestCheck(t *testing.T) {
	app := http.NewServeMux()
	app.HandleFunc("GET /ready", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	app.HandleFunc("/down", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "private", http.StatusServiceUnavailable)
	})
	app.Handle("/moved", http.RedirectHandler("/ready", http.StatusFound))
	app.HandleFunc("/garbled", func(w http.ResponseWriter, _ *http.Request) {
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		_, _ = io.WriteString(conn, "private\r\n")
	})
	plain, secure := httptest.NewServer(app), httptest.NewTLSServer(app)
	defer plain.Close()
	defer secure.Close()
	for url, want := range map[string]string{
		plain.URL + "/ready":   "",
		secure.URL + "/ready":  "",
		plain.URL + "/down":    "returns HTTP status 503",
		plain.URL + "/moved":   "returns HTTP status 302",
		plain.URL + "/garbled": "does not return a valid HTTP response",
	} {
		if got := check(t.Context(), url); got != want {
			t.Errorf("%s: %q, want %q", url, got, want)
		}
	}
	if onlyLoopback("tcp", "192.0.2.1:80", nil) == nil {
		t.Error("a check may leave the board")
	}
}

// An idle board asks slowly, writes once, remembers across a restart, and tells the gate nothing.
func TestIdleBoardWatches(t *testing.T) {
	var requests atomic.Int32
	app := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer app.Close()
	dir, err := statedir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	s, urls := start(dir), []string{app.URL}
	s.facts.State, s.facts.CheckURLs = &bootstrap.State{}, urls
	passAfter := func(d time.Duration) {
		s.mu.Lock()
		s.checker.began, s.checker.watched = s.checker.began.Add(-d), s.checker.watched.Add(-d)
		s.checker.ask(t.Context(), s)
		s.mu.Unlock()
		s.background.Wait()
	}
	passAfter(0)
	passAfter(checkEvery)
	first, err := os.Stat(dir.Path("checks.json"))
	if err != nil || requests.Load() != 1 {
		t.Fatalf("%d requests, %v", requests.Load(), err)
	}
	passAfter(watchEvery)
	passAfter(0)
	if last, err := os.Stat(dir.Path("checks.json")); err != nil || !os.SameFile(first, last) || requests.Load() != 2 {
		t.Errorf("the same answer was written again, or there were %d requests: %v", requests.Load(), err)
	}
	if len(s.facts.Answers) > 0 {
		t.Errorf("the gate has %v", s.facts.Answers)
	}
	if got := start(dir).Checks(urls)[0].State; got != bootstrap.CheckPending {
		t.Errorf("after a restart the state is %q", got)
	}
}
