package laptop

import (
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
)

func TestLaptop_BehindUfw(t *testing.T) {
	boards.RequirePrograms(t, map[string]string{"ufw": "ufw", "iptables": "iptables"})
	f := fleet.New(t, 2)
	b := f.Board(1)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	p.Seeds = nil
	l := terminal.NewLaptop(f, f.Board(2), p)
	f.Must(l.Board, "sh", "-ec", boards.UfwDefaults)
	l.Says(answered("--profile lab.yaml"), 0, b.Hostname)

	// If multicast replies are lost, the board replies only by unicast. The laptop then needs its address, but only once.
	f.Must(b, "iptables", "-A", "OUTPUT", "-d", "224.0.0.251", "-j", "DROP")
	f.Must(b, "ip6tables", "-A", "OUTPUT", "-d", "ff02::fb", "-j", "DROP")
	l.Says("rm -r /tmp/cache; agent status --profile lab.yaml", 3, "--board ADDRESS")
	l.Says(answered("--profile lab.yaml --board "+b.Address()), 0, b.Hostname)
	l.Says(answered("--profile lab.yaml"), 0, b.Hostname)
}
