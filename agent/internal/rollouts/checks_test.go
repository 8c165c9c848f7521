package rollouts

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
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
		plain.URL + "/down":    "answers with status 503",
		plain.URL + "/moved":   "answers with status 302",
		plain.URL + "/garbled": "gives no HTTP answer",
	} {
		if got := check(t.Context(), url); got != want {
			t.Errorf("%s: %q, want %q", url, got, want)
		}
	}
	if onlyLoopback("tcp", "192.0.2.1:80", nil) == nil {
		t.Error("a check may leave the board")
	}
}
