package etcd

import (
	"errors"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
)

var errClientClosed = errors.New("the client is closed")

// single keeps connections to one member each, by client URL. clientv3 makes one
// for each call of its Status, and a handshake of TLS costs both sides a hundred
// times what the call does.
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

// drop gives up a connection over which no answer came. The next question must not
// wait for what is dead behind it, nor for gRPC to think of trying again. One that is
// still being made goes on, for DialTimeout at the most: a busy member would never be
// heard if each question restarted the handshake.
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
