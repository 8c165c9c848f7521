package linux

import "time"

// TCPState is what the kernel knows about the peer of a connection (tcp(7), TCP_INFO).
type TCPState struct {
	SinceHeard       time.Duration // since the peer's last data or acknowledgement
	SinceSent        time.Duration // since data was last sent or retransmitted
	RTT, RTO         time.Duration // the smoothed round trip, and the retransmission timeout with its back-off
	Unacked          bool          // data or a keepalive probe awaits its acknowledgement
	PeerClosed       bool          // the peer has closed or reset the connection, although data may be left to read
	Retransmits      int           // consecutive retransmission timeouts
	Received, Unsent uint64        // bytes from the peer so far, and bytes that wait for it
}
