package fleet

import (
	"bytes"
	"net"
	"time"
)

// forward connects the laptop to sshd. It adds the delay itself, because not every kernel has netem. The path has no
// limit on its rate, so the windows of ssh and gRPC alone decide how fast a file crosses it.
func (s *Site) forward(near net.Conn) {
	go func() {
		time.Sleep(time.Duration(s.roundTrip.Load())) // TCP's handshake
		far, err := s.f.Dial(net.Dialer{Timeout: 5 * time.Second}, "tcp", net.JoinHostPort(s.host.Address(), "22"))
		if err != nil {
			_ = near.Close()
			return
		}
		go s.delay(near, far)
		s.delay(far, near)
	}()
}

// delay copies one direction of a connection, and closes it at the end.
func (s *Site) delay(to, from net.Conn) {
	type packet struct {
		due  time.Time
		data []byte
	}
	underWay := make(chan packet, 1<<14)
	go func() {
		defer close(underWay)
		for buffer := make([]byte, 64<<10); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			underWay <- packet{time.Now().Add(time.Duration(s.roundTrip.Load()) / 2), bytes.Clone(buffer[:n])}
		}
	}()
	defer to.Close()
	for p := range underWay {
		time.Sleep(time.Until(p.due))
		if _, err := to.Write(p.data); err != nil {
			_ = from.Close()
		}
	}
}
