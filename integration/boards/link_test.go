package boards

import (
	"io"
	"net"
	"testing"
	"time"
)

// transfer is how long 250 kB take from one board to another.
func transfer(t *testing.T, from, to *Board) time.Duration {
	t.Helper()
	var listener net.Listener
	if err := to.InNetwork(func() (err error) {
		listener, err = net.Listen("tcp", to.Address()+":0")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	out, err := from.Dial(net.Dialer{Timeout: time.Minute}, "tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	in, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	const size = 250_000
	start := time.Now()
	go func() { _, _ = out.Write(make([]byte, size)) }()
	_ = in.SetDeadline(start.Add(time.Minute))
	if _, err := io.CopyN(io.Discard, in, size); err != nil {
		t.Fatal(err)
	}
	return time.Since(start)
}

func TestLimitLink(t *testing.T) {
	t.Parallel()
	l := New(t, 2)
	slow, other := l.Board(1), l.Board(2)
	slow.LimitLink(0)
	slow.LimitLink(1_000_000)
	slow.PowerCut()
	slow.PowerOn()
	const least = 1900 * time.Millisecond
	if out, in := transfer(t, slow, other), transfer(t, other, slow); out < least || in < least {
		t.Errorf("2 Mbit left in %v and came in %v at 1 Mbit/s", out, in)
	}
	slow.LimitLink(0)
	if out, in := transfer(t, slow, other), transfer(t, other, slow); out >= least || in >= least {
		t.Errorf("2 Mbit left in %v and came in %v without a limit", out, in)
	}
}
