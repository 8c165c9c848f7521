package boards

// Switch is the address of the lab's switch, where a test can run a server for the boards. No route leads out of the
// lab.
const Switch = gateway

// AtSwitch calls f in the switch's network. Sockets and processes that f makes stay there.
func (l *Lab) AtSwitch(f func() error) error { return inNetwork(l.hub(), f) }
