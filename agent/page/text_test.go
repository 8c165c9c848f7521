package page

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"muster/internal/problem"
)

// TestTextStaysText on the page and in its stream, where a carriage return would end a line and begin a new field.
func TestTextStaysText(t *testing.T) {
	b := &board{status: four()}
	warn(&b.status, "disk/slow", "<img src=x>\rretry: 99999999\r\nend", problem.Remedy{})
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // the stream ends after its first message
	w := httptest.NewRecorder()
	open(b).handler().ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "http://127.0.0.1/live", nil))
	if text := w.Body.String(); !strings.Contains(text, "&lt;img src=x&gt;\ndata: retry: 99999999\ndata: end") {
		t.Errorf("the stream has %q", text)
	}
}
