package endpoint

import (
	"errors"
	"slices"
	"syscall"
	"time"
)

// silenceMaxAge is how long a member is tried last after its board was silent. By then gossip knows of a dead board,
// in fleets of up to 100.
const silenceMaxAge = 10 * time.Second

// unanswered reports whether the kernel has given a connection up. It then names the last error that the network
// reported, if there was one (Linux, net/ipv4/tcp_timer.c, tcp_write_err).
func unanswered(err error) bool {
	return errors.Is(err, syscall.ETIMEDOUT) || errors.Is(err, syscall.EHOSTUNREACH) ||
		errors.Is(err, syscall.ENETUNREACH)
}

func (e *Proxy) recordSilence(backend string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.silent[backend] = time.Now()
}

// silentLast moves the other boards' members that were silent to the end, or a client that has just lost one of them
// would wait endpointDial for it again. The caller holds e.mu.
func (e *Proxy) silentLast(backends []string) []string {
	var answering, silent []string
	for _, b := range backends {
		if b != e.own && time.Since(e.silent[b]) < silenceMaxAge {
			silent = append(silent, b)
		} else {
			answering = append(answering, b)
		}
	}
	return slices.Concat(answering, silent)
}
