package api

import (
	"testing"

	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/internal/problem"
)

func TestStatusNamesTheCauseOfItsHint(t *testing.T) {
	s, v := NewServer(&peer.Router{}), &View{Action: bootstrap.Decide(bootstrap.State{})}
	s.Publish(v)
	if got, want := v.board().Cause, problem.ProfileMissing.Code; got != want {
		t.Errorf("the status has %q, want %q", got, want)
	}
}
