package boards

import "fmt"

// Switch is the address of the lab's switch, where a test can run a server for the boards. No route leads out of the
// lab.
const Switch = gateway

// AtSwitch calls f in the switch's network. Sockets and processes that f makes stay there.
func (l *Lab) AtSwitch(f func() error) error { return inNetwork(l.hub(), f) }

// SetSwitchMTU sets the MTU of the board's port on the switch, which silently drops larger packets both ways.
func (b *Board) SetSwitchMTU(size int) {
	b.lab.t.Helper()
	if err := b.lab.ip(fmt.Sprintf("link set p%d mtu %d", b.Index, size)); err != nil {
		b.lab.t.Fatal(err)
	}
}
