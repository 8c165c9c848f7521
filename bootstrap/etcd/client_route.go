package etcd

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc"
)

// Route opens connections to members at another site, which this computer cannot reach by their addresses. It carries
// only bytes, so TLS still ends at the member. The nil Route connects directly.
type Route func(ctx context.Context, hostPort string) (net.Conn, error)

// farWindow is how many bytes a member may send over a Route before it waits for the client. gRPC would begin with
// 64 KiB, and take seconds to find out that the path holds more.
const farWindow = 16 << 20

// Timeout adapts a time limit that was chosen for a local network. Over a Route the first request takes four round
// trips, each of which can take 600 ms on a satellite or mobile link.
func (r Route) Timeout(local time.Duration) time.Duration {
	if r == nil {
		return local
	}
	return 4 * local
}

func (r Route) dial(ctx context.Context, hostPort string) (net.Conn, error) {
	if r == nil {
		return new(net.Dialer).DialContext(ctx, "tcp", hostPort)
	}
	return r(ctx, hostPort)
}

func (r Route) dialOptions() []grpc.DialOption {
	if r == nil {
		return nil
	}
	return []grpc.DialOption{grpc.WithContextDialer(r), grpc.WithStaticStreamWindowSize(farWindow),
		grpc.WithStaticConnWindowSize(farWindow)}
}
