package laptop

import (
	"testing"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

func TestLaptop_WatchWaitsForTheFirstBoard(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 2)
	p := fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, Secret: f.NewSecret()}
	l := terminal.NewLaptop(f, f.Board(2), p)
	l.StartCommand("sh", "-c", terminal.Env+"exec agent status --watch --profile lab.yaml >watch 2>&1")
	l.Says("cat watch", 0, "cannot reach any board", "Waiting for a board to respond", "--board ADDRESS")
	f.Found(p, f.Board(1))
	l.Says("cat watch", 0, "All is well")
	l.Says("echo $(grep -c 'Waiting for a board' watch) time", 0, "1 time")

	// Waiting would not help with a wrong secret.
	p.Secret = f.NewSecret()
	terminal.NewLaptop(f, l.Board, p).Says("agent status --watch --profile lab.yaml", 1, "a different secret")
}
