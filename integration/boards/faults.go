package boards

import (
	"fmt"
	"strings"
)

// What befalls a network. What befalls a board's power is in board.go, what befalls its disk in disk.go.

// Split moves the boards of group to a second switch: they see each other but not the others. No board loses
// carrier. A second Split adds to the group.
func (l *Lab) Split(group ...int) {
	l.t.Helper()
	l.attach("br1", group)
}

// Heal puts all boards back on one switch, which loses nothing any more: it undoes Split, Drop and DropLarge.
func (l *Lab) Heal() {
	l.t.Helper()
	all := make([]int, len(l.boards))
	for i := range all {
		all[i] = i + 1
	}
	l.attach("br0", all)
	if _, err := command("", "ip", "netns", "exec", l.hub(), "nft", "flush", "ruleset"); err != nil {
		l.t.Fatal(err)
	}
}

func (l *Lab) attach(bridge string, group []int) {
	l.t.Helper()
	var lines []string
	for _, i := range group {
		lines = append(lines, fmt.Sprintf("link set p%d master %s", l.Board(i).Index, bridge))
	}
	if err := l.ip(lines...); err != nil {
		l.t.Fatal(err)
	}
}

// Drop makes the switch lose what board from sends to board to, from or to a port of TCP or UDP, silently and in this
// direction only, as somebody's firewall does. Heal ends all of it.
func (l *Lab) Drop(from, to, port int) {
	l.t.Helper()
	rules := fmt.Sprintf(`table bridge lab {
	chain cutter {
		type filter hook forward priority 0; policy accept;
		iifname "p%[1]d" oifname "p%[2]d" meta l4proto { tcp, udp } th dport %[3]d drop
		iifname "p%[1]d" oifname "p%[2]d" meta l4proto { tcp, udp } th sport %[3]d drop
	}
}
`, l.Board(from).Index, l.Board(to).Index, port)
	if _, err := command(rules, "ip", "netns", "exec", l.hub(), "nft", "-f", "-"); err != nil {
		l.t.Fatal(err)
	}
}

// DropLarge makes the switch lose packets of more than size bytes between two boards, silently and in both directions,
// as a tunnel does whose firewall drops the ICMP that would say so. Heal ends it.
func (l *Lab) DropLarge(one, other, size int) {
	l.t.Helper()
	rules := fmt.Sprintf(`table bridge narrow {
	chain cutter {
		type filter hook forward priority 0; policy accept;
		iifname "p%[1]d" oifname "p%[2]d" meta length > %[3]d drop
		iifname "p%[2]d" oifname "p%[1]d" meta length > %[3]d drop
	}
}
`, l.Board(one).Index, l.Board(other).Index, size)
	if _, err := command(rules, "ip", "netns", "exec", l.hub(), "nft", "-f", "-"); err != nil {
		l.t.Fatal(err)
	}
}

// BlockPorts makes the board's own firewall drop what others send to these ports of "tcp" or "udp". It adds to what is
// blocked.
func (b *Board) BlockPorts(network string, ports ...int) {
	b.lab.t.Helper()
	var rules strings.Builder
	rules.WriteString("table inet firewall {\nchain input {\ntype filter hook input priority 0; policy accept;\n")
	for _, port := range ports {
		rules.WriteString(fmt.Sprintf("iifname eth0 %s dport %d drop\n", network, port))
	}
	if _, err := command(rules.String()+"}\n}\n", "ip", "netns", "exec", b.lab.namespace(b.Index), "nft", "-f",
		"-"); err != nil {
		b.lab.t.Fatal(err)
	}
}

// UnblockPorts ends what BlockPorts began.
func (b *Board) UnblockPorts() {
	b.lab.t.Helper()
	if _, err := command("", "ip", "netns", "exec", b.lab.namespace(b.Index), "nft", "flush", "ruleset"); err != nil {
		b.lab.t.Fatal(err)
	}
}

// LimitLink lets the board send and receive so many bits a second each, as over a poor radio; 0 lifts the limit. What
// does not fit waits for a tenth of a second at most and is lost then. Power cuts and Heal leave the limit as it is.
func (b *Board) LimitLink(bitsPerSecond int) {
	b.lab.t.Helper()
	// The bucket holds two full frames at least, and a hundredth of a second's worth, since the kernel's timer is coarse.
	queue := fmt.Sprintf("tbf rate %dbit burst %d latency 100ms", bitsPerSecond, max(3200, bitsPerSecond/8/100))
	ends := map[string]string{b.lab.namespace(b.Index): "eth0", b.lab.hub(): fmt.Sprintf("p%d", b.Index)}
	for namespace, device := range ends {
		lines := fmt.Sprintf("qdisc replace dev %s root %s\n", device, queue)
		if bitsPerSecond == 0 { // tc refuses to delete a queue that is not there
			lines = fmt.Sprintf("qdisc replace dev %[1]s root pfifo\nqdisc del dev %[1]s root\n", device)
		}
		if _, err := command(lines, "tc", "-n", namespace, "-batch", "-"); err != nil {
			b.lab.t.Fatal(err)
		}
	}
}

// Unplug pulls the board's cable: eth0 loses carrier, its addresses stay.
func (b *Board) Unplug() { b.cable("down") }

// Plug puts the cable back in.
func (b *Board) Plug() { b.cable("up") }

func (b *Board) cable(state string) {
	b.lab.t.Helper()
	if err := b.lab.ip(fmt.Sprintf("link set p%d %s", b.Index, state)); err != nil {
		b.lab.t.Fatal(err)
	}
}

// SwitchOff takes the network from all boards at once, as when the router restarts. Their addresses stay.
func (l *Lab) SwitchOff() { l.cables("down") }

// SwitchOn brings the network back.
func (l *Lab) SwitchOn() { l.cables("up") }

func (l *Lab) cables(state string) {
	l.t.Helper()
	var lines []string
	for _, b := range l.boards {
		lines = append(lines, fmt.Sprintf("link set p%d %s", b.Index, state))
	}
	if err := l.ip(lines...); err != nil {
		l.t.Fatal(err)
	}
}

// Vanish takes boards from the network as dead power supplies do. The cables come first: a kernel that still answers
// for dead processes is no board without power. Plug and PowerOn bring a board back.
func Vanish(on ...*Board) {
	for _, b := range on {
		b.Unplug()
	}
	for _, b := range on {
		b.PowerCut()
	}
}
