package laptop

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
)

// TestLaptop_Init starts a second fleet beside one that already has the default name.
func TestLaptop_Init(t *testing.T) {
	f := fleet.New(t, 3)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, f.Board(1))
	o := owner{Laptop: terminal.At(f, f.Board(3))}

	const initFleet = "agent init --boards 1 --key /tmp/owner.key --no-passphrase --out /tmp/new.yaml"
	o.Says("agent init --key /tmp/owner.key --out /tmp/new.yaml", 5, "already has the cluster name lab")
	_, hint, _ := strings.Cut(o.types(initFleet, 5), "such as ")
	suggestion, _, _ := strings.Cut(hint, ".")
	o.types(initFleet+" "+suggestion, 0)

	// A command that finds no cluster leaves the fleet new. Any command that finds one ends that.
	o.types("agent status --profile /tmp/new.yaml", 3)
	o.types("test -e /tmp/new.yaml.bootstrap", 0)
	f.Join([]byte(f.Must(o.Board, "cat", "/tmp/new.yaml")), f.Board(2))
	o.Says("agent etcdctl --profile /tmp/new.yaml put greeting hello", 0, "OK")
	o.types("test -e /tmp/new.yaml.bootstrap", 1)
}
