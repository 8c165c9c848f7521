package laptop

import (
	"context"
	"fmt"
	"io"
	"net"
	"testing"

	"muster/integration/boards"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// tunnel forwards a port of the laptop to a board, as "ssh -L" does, until shut is called.
func (o owner) tunnel(to *boards.Board) (address string, shut func()) {
	var listener net.Listener
	if err := o.InNetwork(func() (err error) {
		listener, err = net.Listen("tcp", "127.0.0.1:0")
		return err
	}); err != nil {
		o.Fleet.T.Fatal(err)
	}
	open, shut := context.WithCancel(o.Fleet.T.Context())
	context.AfterFunc(open, func() { listener.Close() })
	forward := func(near net.Conn) {
		defer near.Close()
		far, err := to.Dial(net.Dialer{}, "tcp", net.JoinHostPort(to.Address(), "7946"))
		if err != nil {
			return
		}
		defer context.AfterFunc(open, func() { near.Close() })()
		go func() {
			_, _ = io.Copy(far, near)
			far.Close()
		}()
		_, _ = io.Copy(near, far)
	}
	go func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			go forward(near)
		}
	}()
	return listener.Addr().String(), shut
}

// TestLaptop_RestoreThroughATunnel checks that the end of a tunnel does not stop a restore, and that Ctrl-C does.
func TestLaptop_RestoreThroughATunnel(t *testing.T) {
	testtier.Extended(t)
	s := newSlowOperations(t, 3000, 500)
	s.types("agent snapshot save lab.db $P && agent delete k --yes --compact $P", 0)
	const restore = "agent restore lab.db --yes $P --board "
	address, shut := s.tunnel(s.Caller)
	s.halfDone(restore+address, shut)
	s.Eventually("the board finishes the restore", func(context.Context) error {
		if n := s.Count(); n != s.Keys+1 {
			return fmt.Errorf("%d keys", n)
		}
		return nil
	})
	s.Says("cat out", 0, "the connection was lost", "Restore complete", "exit 0")
	s.mustSpareTheClient(s.Keys + 1)

	s.types("agent delete k --yes --compact $P", 0)
	address, _ = s.tunnel(s.Caller)
	s.halfDone(restore+address, func() {
		s.types("kill -INT $(cat pid)", 0)
		s.Await("all boards warn", s.on, outside.Advises("agent restore --resume"))
	})
}
