package etcd

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// minTCPTimeout is the least time for which data may stay without an answer
// before a peer's connection is given up. A board's kernel answers even while its
// programs wait for a slow card.
const minTCPTimeout = 2 * time.Second

// setTCPTimeout lets the kernel give up connections of peers that stopped
// answering after two election timeouts, at least 2 s: boards that lost their
// power or their address say no good-bye. A leader goes on writing to such a
// connection until its buffer is full, then waits 5 s for each of the next two
// writes, and cannot use the new connection of that peer before (etcd v3.7.3
// server/etcdserver/api/rafthttp/stream.go, streamWriter.run; its own read
// timeouts are not in force, client/pkg/transport/timeout_transport.go).
//
// The option is set on the listening socket, whose connections inherit it
// (tcp(7), TCP_USER_TIMEOUT): a peer fetches its messages over connections that it
// opens. They must be plain TCP, see childEnv.
func setTCPTimeout(peerURL string, election time.Duration) error {
	want, err := listenAddress(peerURL)
	if err != nil {
		return err
	}
	limit := max(minTCPTimeout, 2*election)
	sockets, err := socketsAt(want)
	if err != nil {
		return err
	}
	for fd := range sockets {
		if !listens(fd) {
			continue
		}
		if err := unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT,
			int(limit.Milliseconds())); err != nil {
			return fmt.Errorf("limit silence on %s: %w", want, err)
		}
		return nil
	}
	return fmt.Errorf("limit silence on %s: nothing listens there", want)
}
