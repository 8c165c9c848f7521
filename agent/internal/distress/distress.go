// Package distress lets a board that has no usable address report the reason. Such a board cannot gossip and nobody can
// log in to it, so it would look as if it were switched off. It therefore broadcasts an encrypted message on its
// network segment, in the way that a DHCP client does.
//
// Other boards listen only while `agent doctor` is running. The messages serve diagnosis alone, and no decision depends
// on them.
package distress

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/json"
	"net"
	"net/netip"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/net/ipv4"

	"muster/agent/control"
	"muster/agent/internal/wake"
)

const (
	// callEvery is the time between two broadcasts. The other boards listen only while doctor waits for a board that does
	// not answer, and two broadcasts must fit into that wait, in case one is lost.
	callEvery = time.Second
	// label is authenticated with each broadcast. Gossip is encrypted with the same key, and the label keeps either kind
	// of message from being accepted as the other.
	label = "muster distress 1"

	maxAddresses = 8
	maxDatagram  = 1500
)

var broadcast = netip.AddrFrom4([4]byte{255, 255, 255, 255})

// Channel is where a fleet's calls travel. On the zero Channel nothing is sent or heard.
type Channel struct {
	Port int      // of gossip, which firewalls let through
	Keys [][]byte // the first seals; all open
}

// Caller repeats this board's call while it has one. The zero value is silent. Only one goroutine may
// use it.
type Caller struct {
	call atomic.Pointer[sealable]
	stop context.CancelFunc
}

type sealable struct {
	Channel
	control.Distress
}

// Stop ends the call, if there is one.
func (c *Caller) Stop() {
	if c.stop != nil {
		c.stop()
		c.stop = nil
	}
}

// Call starts the call, or changes its content. It goes on until Stop or the end of ctx.
func (c *Caller) Call(ctx context.Context, on Channel, call control.Distress) {
	if on.Port == 0 {
		return
	}
	if c.call.Store(&sealable{on, call}); c.stop != nil {
		return
	}
	ctx, c.stop = context.WithCancel(ctx)
	go func() {
		for ctx.Err() == nil {
			c.call.Load().send()
			wake.Sleep(ctx, callEvery)
		}
	}()
}

// send broadcasts the call once on each link. It ignores failures: the next call follows within a second.
func (s sealable) send() {
	conn, err := net.ListenPacket("udp4", ":0")
	if err != nil {
		return
	}
	defer conn.Close()
	s.Addresses = ownAddresses()
	datagram := seal(s.Keys[0], s.Distress)
	to := net.UDPAddrFromAddrPort(netip.AddrPortFrom(broadcast, uint16(s.Port)))
	links, _ := net.Interfaces()
	for _, link := range links {
		if link.Flags&net.FlagRunning != 0 && link.Flags&net.FlagBroadcast != 0 {
			// A board without an address has no route, so the link must be named.
			_, _ = ipv4.NewPacketConn(conn).WriteTo(datagram, &ipv4.ControlMessage{IfIndex: link.Index}, to)
		}
	}
}

func ownAddresses() (all []string) {
	found, _ := net.InterfaceAddrs()
	for _, a := range found {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().IsGlobalUnicast() {
			all = append(all, p.Addr().String())
		}
	}
	return all[:min(len(all), maxAddresses)]
}

// Listen returns the last call of each board that called before ctx ended. It returns nil if it cannot listen.
func (on Channel) Listen(ctx context.Context) (calls []control.Distress) {
	if on.Port == 0 {
		return nil
	}
	// Two owners may ask at once.
	shared := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1) })
	}}
	conn, err := shared.ListenPacket(ctx, "udp4", netip.AddrPortFrom(broadcast, uint16(on.Port)).String())
	if err != nil {
		return nil
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	index, buffer := map[string]int{}, make([]byte, maxDatagram)
	for {
		n, _, err := conn.ReadFrom(buffer)
		if err != nil {
			return calls
		}
		call, ok := open(on.Keys, buffer[:n])
		if i, known := index[call.Board]; ok && known {
			calls[i] = call
		} else if ok {
			index[call.Board], calls = len(calls), append(calls, call)
		}
	}
}

func seal(key []byte, call control.Distress) []byte {
	box, err := boxOf(key)
	if err != nil {
		return nil
	}
	text, _ := json.Marshal(call) // strings cannot fail
	return box.Seal(nil, nil, text, []byte(label))
}

func open(keys [][]byte, datagram []byte) (call control.Distress, ok bool) {
	for _, key := range keys {
		box, err := boxOf(key)
		if err != nil {
			continue
		}
		if text, err := box.Open(nil, nil, datagram, []byte(label)); err == nil {
			return call, json.Unmarshal(text, &call) == nil
		}
	}
	return call, false
}

func boxOf(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
