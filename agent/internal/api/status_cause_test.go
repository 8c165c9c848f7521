package api

import (
	"testing"
	"testing/synctest"
	"time"

	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/profiles"
)

func TestStatusNamesTheCauseOfItsHint(t *testing.T) {
	s, v := NewServer(&peer.Router{}), &View{Action: bootstrap.Decide(bootstrap.State{})}
	s.Publish(v)
	if want := problem.ProfileMissing.Code; v.board().Cause != want || v.Report().Cause != want {
		t.Errorf("the status has %q and the report %q, want %q", v.board().Cause, v.Report().Cause, want)
	}
}

func TestWhyAssertsNoQuorumThatDoesNotAnswer(t *testing.T) {
	v := &View{Action: bootstrap.Action{Why: "etcd runs as a voter and the cluster has a quorum",
		Unanswered: "etcd runs as a voter and had a leader a moment ago"}}
	if why := v.StatusOf(nil, nil).Board.Why; why != "etcd runs as a voter and had a leader a moment ago" {
		t.Errorf("without an answer: %q", why)
	}
	if why := v.StatusOf(&etcd.MemberList{}, nil).Board.Why; why != v.Action.Why {
		t.Errorf("with an answer: %q", why)
	}
}

func TestAForgottenBoardHasNotRecovered(t *testing.T) {
	v := &View{}
	v.State.Peers = []bootstrap.Peer{{ID: "b", Name: "pi-2", Left: true}}
	if all := v.FleetEvents(); all[len(all)-1].BoardID != "b" || all[len(all)-1].Cause != "left" {
		t.Errorf("%+v", all)
	}
}

func TestAccessWaitsForTheAddressesOfANewAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, first := NewServer(&peer.Router{}), View{Started: time.Now(), Profile: &profiles.Profile{}}
		first.State.Disk.Cluster = "c1"
		next := first
		next.LocalEndpoint = "127.0.0.1:2379"
		s.Publish(&first)
		time.AfterFunc(time.Second, func() { s.Publish(&next) })
		if access, err := s.Access(t.Context()); err != nil || len(access.Endpoints) != 1 {
			t.Errorf("%+v, %v", access, err)
		}
	})
}
