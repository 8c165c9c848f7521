package inspect

import (
	"net/http"
	"testing"

	"muster/agent/control"
)

// answering is a board that responds to everything with this status.
type answering int

func (status answering) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: int(status), Header: http.Header{control.BoardHeader: {"lab-1"}}, Body: http.NoBody}, nil
}

func TestLogsRecognizesABoardWithoutTheRoute(t *testing.T) {
	for status, want := range map[answering]bool{http.StatusNotFound: true, http.StatusServiceUnavailable: false} {
		if _, err := control.NewRemoteClient(status).Logs(t.Context(), control.LogQuery{}); lacksRoute(err) != want {
			t.Errorf("status %d: %v", status, err)
		}
	}
}
