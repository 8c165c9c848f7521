package endpoint

import (
	"encoding/binary"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// userOf returns the UID of the local user who opened the connection. It returns -1 if the kernel does not know, as for
// a client on another machine.
func userOf(client *net.TCPConn) int {
	from, ok := client.RemoteAddr().(*net.TCPAddr)
	to, same := client.LocalAddr().(*net.TCPAddr)
	if !ok || !same {
		return -1
	}
	ask := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, 0)
	ask.AddData(socket{from.AddrPort(), to.AddrPort()})
	found, err := ask.Execute(unix.NETLINK_INET_DIAG, nl.SOCK_DIAG_BY_FAMILY)
	if err != nil || len(found) != 1 || len(found[0]) < userAt+4 {
		return -1
	}
	return int(binary.NativeEndian.Uint32(found[0][userAt:]))
}

// socket is a query for one TCP socket by its two addresses: struct inet_diag_req_v2 of linux/inet_diag.h.
// netlink.SocketGet would scan all sockets of the machine each time.
type socket struct{ own, other netip.AddrPort }

const (
	socketLen = 56
	userAt    = 64 // idiag_uid in struct inet_diag_msg
)

func (socket) Len() int { return socketLen }

func (s socket) Serialize() []byte {
	b := make([]byte, socketLen)
	b[0], b[1] = unix.AF_INET6, unix.IPPROTO_TCP
	own, other := s.own.Addr().Unmap(), s.other.Addr().Unmap()
	if own.Is4() {
		b[0] = unix.AF_INET
	}
	binary.NativeEndian.PutUint32(b[4:], ^uint32(0)) // in any state
	binary.BigEndian.PutUint16(b[8:], s.own.Port())
	binary.BigEndian.PutUint16(b[10:], s.other.Port())
	copy(b[12:], own.AsSlice())
	copy(b[28:], other.AsSlice())
	copy(b[48:], "\xff\xff\xff\xff\xff\xff\xff\xff") // INET_DIAG_NOCOOKIE
	return b
}
