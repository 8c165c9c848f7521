package page

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
	"muster/internal/wording"
)

// private serves one report, or the failure to read it, until the test ends.
func private(t *testing.T, r Report, failure error) *url.URL {
	announced, ended := make(chan string, 1), make(chan error, 1)
	go func() {
		defer close(announced)
		ended <- ServePrivate(t.Context(), func(context.Context) (Report, error) { return r, failure },
			func(url string) error { announced <- url; return nil })
	}()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	at, err := url.Parse(<-announced)
	if err != nil || at.Hostname() != "127.0.0.1" {
		t.Fatalf("serves at %v: %v", at, err)
	}
	return at
}

// fetch follows no redirect, and does not read a stream. host is for the header only.
func fetch(t *testing.T, at *url.URL, method, host, path string) (*http.Response, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, "http://"+at.Host+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Host = host
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.Header.Get("Content-Type") == "text/event-stream" {
		return answer, ""
	}
	text, _ := io.ReadAll(answer.Body)
	return answer, string(text)
}

func TestPrivateNeedsItsURL(t *testing.T) {
	at, other := private(t, Report{Status: four()}, nil), private(t, Report{}, nil)
	token := strings.Trim(at.Path, "/")
	if len(token) < 26 {
		t.Errorf("the token %q has less than 128 bits", token)
	}
	for _, c := range []struct {
		method, host, paths string
		want                int
	}{
		{"GET", "", "/@/ /@/live /@/page.css /@/page.js /@/icon.svg", 200},
		{"GET", "localhost", "/@/", 200},
		{"GET", "", "/@", 303},
		{"GET", "", "/ /live /page.js //live /?token=@ /@x/ /x/../@/ /" + token[:25] + "/ " + other.Path, 403},
		{"GET", "", "/@/metrics /@/metrics/etcd /@/sd /@/healthz /@/readyz /@/fleet.html", 404},
		{"POST", "", "/@/", 405},
		{"GET", "site.example", "/ /@ /@/ /@/live", 421},
	} {
		for path := range strings.FieldsSeq(c.paths) {
			answer, text := fetch(t, at, c.method, c.host, strings.ReplaceAll(path, "@", token))
			h := answer.Header
			if answer.StatusCode != c.want || c.want >= 400 && (strings.Contains(text, token) || strings.Contains(text, "pi-1")) {
				t.Errorf("%s %s%s: %s, want %d: %s", c.method, c.host, path, answer.Status, c.want, text)
			}
			if h.Get("Set-Cookie")+h.Get("Access-Control-Allow-Origin") != "" || h.Get("Referrer-Policy") != "no-referrer" ||
				h.Get("Cache-Control") != "no-store" || (h.Get("Location") == at.Path) != (c.want == 303) ||
				!strings.Contains(h.Get("Content-Security-Policy"), "frame-ancestors 'none'") {
				t.Errorf("%s %s%s: %v", c.method, c.host, path, h)
			}
		}
	}
}

func TestPrivateIsWordedForALaptop(t *testing.T) {
	r := Report{Status: withoutQuorum(), Events: eventfulDay(), Now: time.Now(),
		Reader: wording.Reader{Profile: "lab.yaml", Speaker: "pi-1"}}
	warn(&r.Status, "disk/slow", "this board is slow", problem.Hint("run `agent doctor`"))
	at := private(t, r, nil)
	_, text := fetch(t, at, "GET", "", at.Path)
	for part, want := range map[string]bool{"<dt>Reported by</dt><dd>pi-1": true, "pi-1 reports: No quorum": true,
		"agent doctor --profile lab.yaml": true, `="/`: false} {
		if strings.Contains(text, part) != want {
			t.Errorf("has %q: %t\n%s", part, !want, text)
		}
	}
}

func TestPrivateShowsALostConnection(t *testing.T) {
	at := private(t, Report{}, errors.New("<no route>"))
	_, text := fetch(t, at, "GET", "", at.Path)
	for _, want := range []string{"<title>Cannot reach the fleet", `id="unreachable"`, "&lt;no route&gt;"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}
