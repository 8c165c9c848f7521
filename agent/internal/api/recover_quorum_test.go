package api

import (
	"testing"

	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/internal/problem"
)

// The view has no endpoints, so no quorum answers.
func TestRefusalAssertsNoQuorumThatDoesNotAnswer(t *testing.T) {
	s := NewServer(&peer.Router{})
	s.Publish(&View{Dir: t.TempDir()})
	recovery := func() error {
		go func() { <-s.RollCalls <- nil }()
		_, err := s.Recover(t.Context(), control.Recovery{Check: true})
		return err
	}
	yield := func() error { return s.Request(t.Context(), bootstrap.RequestYield) }
	for _, c := range []struct {
		request    func() error
		loop, want *problem.Cause
	}{
		{recovery, problem.QuorumWorks, problem.QuorumLately},
		{yield, problem.LeaveInstead, problem.QuorumLately},
		{recovery, problem.VotersSuffice, problem.VotersSuffice},
	} {
		go func() { (<-s.Requests).Answer <- c.loop.Refuses("no") }()
		if err := c.request(); problem.Refused(err).Remedy.Cause != c.want.Code {
			t.Errorf("%s became %v", c.loop.Code, err)
		}
	}
}
