package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/internal/peer/peertest"
	"muster/bootstrap"
)

func TestLogMessages(t *testing.T) {
	peertest.RoundTrip(t, logMessages,
		`{"format":1,"recall":"logs","logs":{"number":7,"query":{"board":"b","after":{"run":"A-1-B","line":3}}}}`,
		`{"format":1,"recall":"logs","logs":{"number":7,"gzip":"H4s="}}`)
}

func TestLogOfABoardThatCannotSendIt(t *testing.T) {
	router, _ := peertest.Capture()
	s, v := NewServer(router), new(View)
	v.State.Peers = []bootstrap.Peer{{ID: "silent", Alive: true}, {ID: "off"}}
	s.Publish(v)
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // no board will answer
	for board, want := range map[string]string{"silent": "does not respond", "off": "is offline", "unknown": "is offline"} {
		if _, err := s.Logs(ctx, control.LogQuery{Board: board}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", board, err)
		}
	}
}

func TestStatusSocketHasNoLog(t *testing.T) {
	router, _ := peertest.Capture()
	s := NewServer(router)
	for handler, served := range map[*http.ServeMux]bool{s.routes().Handler(): true, s.statusHandler(): false} {
		if _, route := handler.Handler(httptest.NewRequest(http.MethodGet, "/v1/logs", nil)); (route != "") != served {
			t.Errorf("route %q, want it served: %v", route, served)
		}
	}
}
