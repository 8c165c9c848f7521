package endpoint

import (
	"time"

	"muster/internal/linux"
)

const (
	// suspectAfter is how long a board must be quiet before it is probed.
	suspectAfter = 150 * time.Millisecond
	// waitingProbeRest limits the probes whose only reason is that a client spoke last. Idle gRPC clients usually have:
	// they acknowledge a ping after each response.
	waitingProbeRest = 10 * time.Second
	// The probe window follows the election timeout between these bounds. Slow cards lengthen that timeout up to 5 s,
	// but do not delay a kernel's answer.
	minProbeWindow, maxProbeWindow = time.Second, 2 * time.Second
	// maxRetransmits take about 2.5 s on a LAN, and longer on a slow link.
	maxRetransmits = 3
)

// contact sums up the connections to one member. The zero value means that nothing is known.
type contact struct {
	known   bool
	quiet   time.Duration // since any of them received a packet
	rtt     time.Duration // the longest
	unacked bool
	waiting bool // a client spoke last, so recently that no keepalive probe has followed
}

// with adds a connection. asked says whether its client spoke last.
func (c contact) with(s linux.TCPState, asked bool) contact {
	if !c.known || s.SinceHeard < c.quiet {
		c.quiet = s.SinceHeard
	}
	c.known, c.rtt, c.unacked = true, max(c.rtt, s.RTT), c.unacked || s.Unacked
	c.waiting = c.waiting || asked && s.SinceSent < memberProbes.Idle
	return c
}

// suspect reports whether the member's board should be probed.
func (c contact) suspect(sinceProbed time.Duration) bool {
	return c.quiet >= suspectAfter+c.rtt && (c.unacked || c.waiting && sinceProbed >= waitingProbeRest)
}

// probeWindow is how long the board may take to answer any probe.
func (c contact) probeWindow(election time.Duration) time.Duration {
	return max(minProbeWindow, min(election, maxProbeWindow), 4*c.rtt)
}

// backedOff reports whether TCP retransmits so rarely by now that a new connection would recover sooner.
func backedOff(s linux.TCPState) bool {
	return s.Retransmits > maxRetransmits || s.Retransmits == maxRetransmits && s.SinceSent >= s.RTO/2
}
