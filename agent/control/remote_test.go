package control

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// prompting is a transport whose user takes until a certain time to type a password.
type prompting struct{ typed time.Time }

func (prompting) Target() Whereabouts { return Whereabouts{} }

func (p prompting) LogIn(context.Context) error {
	time.Sleep(time.Until(p.typed))
	return nil
}

func (p prompting) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := errors.Join(p.LogIn(req.Context()), req.Context().Err()); err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("{}"))}, nil
}

func TestTimeoutBeginsAfterTheLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ssh := prompting{time.Now().Add(5 * time.Minute)}
		if _, err := NewLoginClient(ssh, nil).Status(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
