package postgresql

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"muster/agent/internal/wake"
	"muster/agent/postgresql/decision"
)

func serveShared(t *testing.T) (*shared, Client) {
	s := &shared{wake: wake.New()}
	server := httptest.NewServer(handler(s))
	t.Cleanup(server.Close)
	return s, Client{&http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("tcp", server.Listener.Addr().String())
	}}}
}

func TestPatroniWaitsUntilTheLoopOpensTheGate(t *testing.T) {
	s, client := serveShared(t)
	s.openGate() // with nobody there, this must not let the next one through
	passed := make(chan error, 1)
	go func() { _, err := client.call(t.Context(), http.MethodGet, gatePath, nil); passed <- err }()
	<-s.wake
	if !s.isWaiting() || len(passed) > 0 {
		t.Fatal("it does not wait")
	}
	s.openGate()
	if err := <-passed; err != nil || s.isWaiting() {
		t.Errorf("it has not passed: %v", err)
	}
}

func TestHandOver(t *testing.T) {
	for outcome, want := range map[decision.Departure]error{decision.Departed: nil, decision.Alone: ErrAlone} {
		s, client := serveShared(t)
		ended := make(chan error, 1)
		go func() { ended <- client.HandOver(t.Context()) }()
		<-s.wake
		if _, departing := s.news(); !departing {
			t.Fatal("the loop is not told")
		}
		s.publish(State{Departure: outcome})
		if err := <-ended; err != want {
			t.Errorf("%s gives %v", outcome, err)
		}
		if err := client.Stay(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, departing := s.news(); departing {
			t.Error("it cannot be taken back")
		}
	}
}

func TestTheAgentsWordExpires(t *testing.T) {
	s, client := serveShared(t)
	must(client.Exchange(t.Context(), decision.Fleet{Self: "a"}))
	s.heard = time.Now()
	if fleet, _ := s.news(); fleet == nil || fleet.Self != "a" {
		t.Fatalf("the loop hears %+v", fleet)
	}
	s.heard = time.Now().Add(-fleetLifetime)
	if fleet, _ := s.news(); fleet != nil {
		t.Errorf("the loop still hears %+v", fleet)
	}
}

func TestAServiceThatHangsReportsNothing(t *testing.T) {
	s := new(shared)
	s.publish(State{Report: decision.Report{State: decision.Primary}})
	if s.current().Report.State != decision.Primary {
		t.Fatal("the state is not passed on")
	}
	s.published = s.published.Add(-stateLifetime - time.Second)
	if got := s.current().Report; got.State != "" {
		t.Errorf("it still reports %+v", got)
	}
}
