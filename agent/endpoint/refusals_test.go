package endpoint

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"muster/internal/problem"
)

func TestRefusalsThatPersistAreBroken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := New(netip.MustParseAddrPort("127.0.0.1:2379"), nil, zerolog.Nop())
		e.limit = 0
		for try := range 5 {
			if p := e.Refusing(time.Now()); p.ID != "" {
				t.Fatalf("after %d refusals: %+v", try, p)
			}
			e.admit(t.Context(), &relay{})
			time.Sleep(3 * time.Second)
		}
		if p := e.Refusing(time.Now()); p.ID != problem.LimitEndpoint.ID || p.Grade != problem.Broken {
			t.Errorf("while they last: %+v", p)
		}
		if p := e.Refusing(time.Now().Add(time.Minute)); p.ID != "" {
			t.Errorf("a minute later: %+v", p)
		}
	})
}
