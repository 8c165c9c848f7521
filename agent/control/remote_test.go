package control

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestRemoteHandlerTakesNoRequests(t *testing.T) {
	h := RemoteHandler(&fake{}, func(context.Context) (Directory, error) { return Directory{}, nil })
	for request, want := range map[string]int{
		"GET /v1/status": http.StatusOK, "GET /v1/directory": http.StatusOK, "GET /v1/access": http.StatusNotFound,
		"GET /v1/state": http.StatusNotFound, "POST /v1/leave": http.StatusNotFound,
		"POST /v1/restart": http.StatusNotFound, "POST " + snapshotsPath: http.StatusMethodNotAllowed,
	} {
		method, path, _ := strings.Cut(request, " ")
		w := httptest.NewRecorder()
		if h.ServeHTTP(w, httptest.NewRequest(method, path, nil)); w.Code != want {
			t.Errorf("%s: %d, want %d", request, w.Code, want)
		}
	}
}
