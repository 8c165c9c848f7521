package api

import (
	"testing"

	"muster/bootstrap"
)

func TestDirectoryNamesBoardsAsTheStatusDoes(t *testing.T) {
	var v View
	v.State.Self.ID, v.State.Self.Name = "aaaa0000", "raspberrypi"
	v.State.Peers = []bootstrap.Peer{{ID: "bbbb0000", Name: "raspberrypi", Alive: true}}
	if b := v.directory().Boards; b[0].Name != "raspberrypi-aaaa00" || b[1].Name != "raspberrypi-bbbb00" {
		t.Errorf("%+v", b)
	}
}
