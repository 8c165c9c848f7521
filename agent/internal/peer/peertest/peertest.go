// Package peertest connects routers in memory, so that tests can exchange messages between boards without a network.
package peertest

import (
	"testing"

	"muster/agent/internal/peer"
	"muster/discovery"
)

// Link is a transport that hands all to a function. The shared state goes to the board "".
type Link func(to string, payload []byte, datagram bool) error

func (l Link) Send(to string, payload []byte) error         { return l(to, payload, false) }
func (l Link) SendDatagram(to string, payload []byte) error { return l(to, payload, true) }
func (l Link) SetShared(payload []byte)                     { _ = l("", payload, false) }

// Capture returns a router, and what it sends.
func Capture() (*peer.Router, <-chan string) {
	r, sent := &peer.Router{}, make(chan string, 16)
	r.Connect(Link(func(_ string, payload []byte, _ bool) error {
		sent <- string(payload)
		return nil
	}))
	return r, sent
}

// RoundTrip checks that a kind gets these messages, and writes the same bytes again.
func RoundTrip[M any](t *testing.T, k peer.Kind[M], messages ...string) {
	t.Helper()
	if len(messages) == 0 {
		t.Errorf("no message of the kind %+v", k)
	}
	k.Workers = 0
	for _, want := range messages {
		r, sent := Capture()
		r.Handle(k, func(from string, m M) { _ = r.Send(from, k, m) })
		if err := r.Receive(discovery.Message{From: "b", Payload: []byte(want)}); err != nil || len(sent) == 0 {
			t.Errorf("not understood: %s: %v", want, err)
		} else if got := <-sent; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
