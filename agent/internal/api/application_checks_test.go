package api

import (
	"slices"
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
)

func TestChecksCountOnlineBoards(t *testing.T) {
	var v View
	v.State.Checks = []bootstrap.Check{{Tag: "abcd", URL: "http://127.0.0.1/", State: bootstrap.CheckUp}}
	v.State.Peers = []bootstrap.Peer{{Alive: true, Checks: "abcdu"}, {Alive: true, Checks: "abcdf"}, {Alive: true},
		{Checks: "abcdu"}, {Alive: true, Left: true, Checks: "abcdu"}}
	if got, want := v.checks(), []control.Check{{URL: "http://127.0.0.1/", Passing: 2, Boards: 4, Unknown: 1}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
