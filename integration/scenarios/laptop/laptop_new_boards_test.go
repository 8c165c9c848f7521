package laptop

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
)

// TestLaptop_ProfilesForNewBoards asks a board whose profile differs from the laptop's in every way that matters.
func TestLaptop_ProfilesForNewBoards(t *testing.T) {
	const (
		ownKey   = "RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO3"
		otherKey = "RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO4"
	)
	f := fleet.New(t, 3)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, f.Board(1))
	later := p
	later.JoinOnly = true
	later.Quota = "1GiB"
	f.Join(append(later.YAML(), "owner_keys: ["+otherKey+"]\n"...), f.Board(2))
	f.Await("the later board stands by", f.Pick(1, 2), outside.Settled(1, 1))
	o := owner{Laptop: terminal.At(f, f.Board(3))}
	o.WriteFile("/tmp/lab.yaml", append(p.YAML(), "owner_keys: ["+ownKey+"]\n"...), 0o600)

	for flag, founding := range map[string]string{"--full": "auto", "--join-only": "never"} {
		said := o.types("rm -f new.yaml; agent profile show $P --out new.yaml "+flag+" --board "+f.Board(2).Address(), 0)
		if strings.Count(said, "warning") != 1 || !strings.Contains(said, otherKey) {
			t.Errorf("%s: want one warning, about the board's signing key", flag)
		}
		saved := o.types("agent profile show new.yaml", 0)
		for _, want := range []string{`owner_keys: ["` + ownKey + `"]`, "founding: " + founding, "quota: 1GiB"} {
			if !strings.Contains(saved, want) {
				t.Errorf("%s: the profile lacks %s", flag, want)
			}
		}
	}
}
