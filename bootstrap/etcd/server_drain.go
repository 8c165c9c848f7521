package etcd

import (
	"net"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
	"google.golang.org/grpc"
)

// drainClients lets the calls under way finish before a requested stop, and sends all later ones to other members.
//
// embed's Close first shuts the client port down with HTTP/2's GOAWAY, after which gRPC clients use their other members
// without failing a call. It then waits for watches, which never end, so nobody waits for it to return. It must not be
// called before the server is ready (etcd-io/etcd#9533).
func drainClients(e *embed.Etcd, calls *stopGuard) {
	if e.Server.Leader() == 0 {
		return // no call would finish
	}
	// The heartbeat follows the speed of the fleet's disks and links.
	heartbeat := min(time.Duration(e.Config().TickMs)*time.Millisecond, time.Second)
	go e.Close()
	// The first pause is for the GOAWAY, which Close sends in the background.
	for range 6 {
		time.Sleep(heartbeat / 2)
		if calls.idle() {
			return
		}
	}
}

// outlastClose keeps a gRPC server's calls alive during drainClients. etcd stops that server as soon as the client port
// is closed, which would cut them all (etcd v3.7.5 server/embed/serve.go). But a gRPC server first waits for each of
// its listeners to return from Accept, and this one never does.
func outlastClose(s *grpc.Server) { go s.Serve(silentListener{}) }

type silentListener struct{}

func (silentListener) Accept() (net.Conn, error) { select {} }
func (silentListener) Close() error              { return nil }
func (silentListener) Addr() net.Addr            { return &net.TCPAddr{} }
