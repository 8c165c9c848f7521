package laptop

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestLaptop_Init starts a second fleet beside one that already has the default name.
func TestLaptop_Init(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, f.Board(1))
	o := owner{Laptop: terminal.At(f, f.Board(4))}

	const initFleet = "agent init --boards 2 --key /tmp/owner.key --no-passphrase --out /tmp/new.yaml"
	o.Says("agent init --key /tmp/owner.key --out /tmp/new.yaml", 5, "already has the cluster name lab")
	_, hint, _ := strings.Cut(o.types(initFleet, 5), "such as ")
	suggestion, _, _ := strings.Cut(hint, ".")
	o.types(initFleet+" "+suggestion, 0)

	// The fleet stays new while its first board waits. The owner watches, and stops as soon as there is a leader.
	profile := []byte(f.Must(o.Board, "cat", "/tmp/new.yaml"))
	f.Join(profile, f.Board(2))
	o.begins("agent status --watch --profile /tmp/new.yaml | { sed '/ leader /q'; ls /tmp/new.yaml*; }")
	o.Says("agent status --profile /tmp/new.yaml", 0, "has not been created")
	o.types("test -e /tmp/new.yaml.bootstrap", 0)
	f.Join(profile, f.Board(3))
	o.Says("cat out", 0, " leader ", "/tmp/new.yaml\n")
	o.types("grep new.yaml.bootstrap out", 1)
}
