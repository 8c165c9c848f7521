package demo

import (
	"testing"

	"muster/agent/control"
)

func TestTourBoards(t *testing.T) {
	views := fleetViews()
	if victim, witness := tourBoards(views); victim != 3 || witness != 1 {
		t.Errorf("leader 3: %d, %d", victim, witness)
	}
	for i := range views {
		views[i].Status.Cluster.Leader = new("board-1")
	}
	if victim, witness := tourBoards(views); victim != 1 || witness != 2 {
		t.Errorf("leader 1: %d, %d", victim, witness)
	}
	views[1].On, views[1].Status = false, (*control.Status)(nil)
	if victim, witness := tourBoards(views); victim != 0 || witness != 0 {
		t.Errorf("two voters: %d, %d", victim, witness)
	}
}
