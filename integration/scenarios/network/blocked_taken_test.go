package network

import (
	"net"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestBlocked_PortsOfAnotherProgram has a program take a port while the agent is stopped. Docker Swarm and MetalLB
// use the gossip port, and k3s the peer port.
func TestBlocked_PortsOfAnotherProgram(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	for _, tt := range []struct {
		name, at, cause string
		b               *boards.Board
	}{
		{"gossip of a voter", ":7946", "address/cannot-listen", c.Followers[0]},
		{"gossip of a standby", ":7946", "address/cannot-listen", c.Standbys[0]},
		{"etcd", ":2380", "etcd/port", c.Followers[1]},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f, on := f.In(t), f.Pick(tt.b.Index)
			f.StopAgent(tt.b)
			var squatter net.Listener
			if err := tt.b.InNetwork(func() (err error) {
				squatter, err = net.Listen("tcp", tt.at)
				return err
			}); err != nil {
				t.Fatal(err)
			}
			defer squatter.Close()
			f.Start(tt.b)
			f.Await("the status names the cause", on, outside.Reports(tt.cause), outside.Says("address already in use"))
			f.Eventually("so does doctor", diagnosis.Doctor(on, diagnosis.Finds(tt.cause, "address already in use"), diagnosis.Count("broken", 1)))
			f.Show("with the port taken", tt.b)
			squatter.Close()
			f.Await("it is over", f.Boards(), outside.Settled(3, 1), outside.SaysNothingOf("in use"))
		})
	}
}

// TestDoctor_WithoutAnIdentity asks an agent that serves only its sockets.
func TestDoctor_WithoutAnIdentity(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := f.Board(1)
	f.StopAgent(b)
	b.WriteFile(fleet.StateDir+"board.json", nil, 0o600)
	b.Start("run")
	f.Eventually("doctor names the file", fleet.Diagnosed(f.Boards(), "board.json: damaged", " 1 broken"))
}
