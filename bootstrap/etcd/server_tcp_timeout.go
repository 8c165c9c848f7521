package etcd

import (
	"fmt"
	"strings"
	"time"

	"muster/bootstrap/etcd/internal/tcpsock"
	"muster/internal/linux"
)

// minTCPTimeout is the shortest time for which data to a peer may stay unacknowledged. It can be this short because a
// board's kernel acknowledges data even while its programs wait for a slow card.
const minTCPTimeout = 2 * time.Second

// setTCPTimeout makes the kernel drop a peer's connection after two election timeouts without an acknowledgement, and 2
// s at least. A board that loses its power or its address does not close its connections. A leader would write to such
// a connection until the buffer is full, then wait 5 s for each of the next two writes, and only then use the peer's
// new connection (etcd v3.7.5 server/etcdserver/api/rafthttp/stream.go, streamWriter.run). etcd's own read timeout
// does not help there, because it ends a silent stream only on the side that receives, and only after 5 s
// (client/pkg/transport/timeout_transport.go).
//
// The option (tcp(7), TCP_USER_TIMEOUT) is set on the listening socket, and accepted connections inherit it. That
// suffices because a peer opens the connections over which it receives messages. They must be plain TCP, see childEnv.
func setTCPTimeout(peerURL string, election time.Duration) error {
	_, want, _ := strings.Cut(peerURL, "://")
	limit := max(minTCPTimeout, 2*election)
	sockets, err := tcpsock.At(peerURL)
	if err != nil {
		return err
	}
	for fd := range sockets {
		if !tcpsock.Listens(fd) {
			continue
		}
		if err := linux.SetUserTimeout(fd, limit); err != nil {
			return fmt.Errorf("cannot set the TCP timeout on %s: %w", want, err)
		}
		return nil
	}
	return fmt.Errorf("cannot set the TCP timeout on %s: nothing listens there", want)
}
