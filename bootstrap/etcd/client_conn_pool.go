package etcd

import (
	"errors"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
)

var errClientClosed = errors.New("the etcd client is closed")

// connPool caches one gRPC connection per client URL. clientv3 dials anew for each Status call, and a TLS handshake
// costs both sides a hundred times as much as the call.
type connPool struct {
	mu   sync.Mutex
	open map[string]*grpc.ClientConn // nil: closed
}

func (s *connPool) connection(endpoint string, dial func(string) (*grpc.ClientConn, error)) (*grpc.ClientConn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil {
		return nil, errClientClosed
	}
	if conn := s.open[endpoint]; conn != nil {
		return conn, nil
	}
	conn, err := dial(endpoint)
	if err != nil {
		return nil, err
	}
	s.open[endpoint] = conn
	return conn, nil
}

// drop closes a connection on which a request went unanswered, so that the next request waits neither for a dead peer
// nor for gRPC's back-off. A connection that is still being established stays, for DialTimeout at most: a busy member
// would never answer if each request restarted the handshake.
func (s *connPool) drop(endpoint string, conn *grpc.ClientConn) {
	if conn.GetState() == connectivity.Connecting {
		return
	}
	s.mu.Lock()
	if s.open[endpoint] == conn {
		delete(s.open, endpoint)
	}
	s.mu.Unlock()
	conn.Close()
}

func (s *connPool) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, conn := range s.open {
		errs = append(errs, conn.Close())
	}
	s.open = nil
	return errors.Join(errs...)
}
