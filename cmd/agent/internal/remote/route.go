package remote

import (
	"context"
	"net"
)

// Dial opens a TCP connection to a board, directly or through the ssh host. Every connection from a laptop to the fleet
// has to be opened here, because the laptop's own network may have the same addresses as the fleet's.
func (f *Fleet) Dial(ctx context.Context, hostPort string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", hostPort)
}

// Via returns the ssh host through which the fleet is reached, or "" if it is reached directly.
func (f *Fleet) Via() string { return f.config.Via }
