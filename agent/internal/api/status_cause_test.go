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
	if want := problem.ProfileMissing.Code; v.board().Cause != want || v.Report().Cause != want {
		t.Errorf("the status has %q and the report %q, want %q", v.board().Cause, v.Report().Cause, want)
	}
}
