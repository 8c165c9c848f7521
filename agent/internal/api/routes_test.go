package api

import (
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"testing"

	"muster/agent/internal/peer"
)

// A route without a handler compiles, so this test compares the daemon's listeners with the pinned table of routes.
func TestEveryRouteHasAHandler(t *testing.T) {
	table, err := os.ReadFile("../../control/testdata/routes.txt")
	entries := regexp.MustCompile(`(?m)^(\w+) (\S+).*\n.*\n\tcontrol socket: (\d+).*\n\tstatus socket: (\d+)\n\tlaptop: (\d+)`).
		FindAllStringSubmatch(string(table), -1)
	if len(entries) == 0 {
		t.Fatalf("no routes: %v", err)
	}
	s := NewServer(&peer.Router{})
	for i, mux := range []*http.ServeMux{s.routes().Handler(), s.statusHandler(), s.routes().RemoteHandler(s)} {
		for _, entry := range entries {
			_, pattern := mux.Handler(httptest.NewRequest(entry[1], entry[2], nil))
			if status := entry[3+i]; (pattern != "") != (status != "404" && status != "405") {
				t.Errorf("listener %d serves this with the pattern %q:\n%s", i, pattern, entry[0])
			}
		}
	}
}
