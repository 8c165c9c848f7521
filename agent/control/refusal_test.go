package control

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"

	"muster/internal/problem"
)

func TestRefusalHasFieldsBesideItsSentence(t *testing.T) {
	advice := &problem.Cause{Code: "busy", Advice: "wait for {BOARD}"}
	sent := problem.RequestRefused.Found("one; two").Because(advice.Remedy("ä\n\x7fb")).On("id")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/plain" {
			http.Error(w, sent.Text(), http.StatusConflict)
			return
		}
		fail(w, sent.Err())
	}))
	defer server.Close()
	for path, want := range map[string]problem.Problem{"/": sent, "/plain": problem.RequestRefused.Found(sent.Text())} {
		resp, err := server.Client().Get(server.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		err = failure(resp)
		resp.Body.Close()
		if !errors.Is(err, ErrRefused) || err.Error() != "refused: "+sent.Text() || !reflect.DeepEqual(problem.Refused(err), want) {
			t.Errorf("%s: got %v, %+v", path, err, problem.Refused(err))
		}
	}
}
