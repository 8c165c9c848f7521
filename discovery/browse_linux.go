package discovery

import (
	"net"
	"net/netip"
	"os"

	"golang.org/x/sys/unix"
)

// listenInGroup returns a socket on port 5353 that receives only what is sent to the mDNS group. Go would bind it to
// the wildcard address, where it would take unicast datagrams away from Avahi or systemd-resolved.
func listenInGroup(link *net.Interface, six bool) (*net.UDPConn, error) {
	family := unix.AF_INET
	if six {
		family = unix.AF_INET6
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	file := os.NewFile(uintptr(fd), "mDNS")
	defer file.Close()
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1); err != nil {
		return nil, err
	}
	if err := joinGroup(fd, link.Index, mdnsGroup(six)); err != nil {
		return nil, err
	}
	conn, err := net.FilePacketConn(file)
	if err != nil {
		return nil, err
	}
	return conn.(*net.UDPConn), nil
}

func joinGroup(fd, link int, group netip.Addr) error {
	if group.Is4() {
		if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: group.As4(), Port: mdnsPort}); err != nil {
			return err
		}
		return unix.SetsockoptIPMreqn(fd, unix.IPPROTO_IP, unix.IP_ADD_MEMBERSHIP,
			&unix.IPMreqn{Multiaddr: group.As4(), Ifindex: int32(link)})
	}
	if err := unix.Bind(fd, &unix.SockaddrInet6{Addr: group.As16(), Port: mdnsPort, ZoneId: uint32(link)}); err != nil {
		return err
	}
	return unix.SetsockoptIPv6Mreq(fd, unix.IPPROTO_IPV6, unix.IPV6_JOIN_GROUP,
		&unix.IPv6Mreq{Multiaddr: group.As16(), Interface: uint32(link)})
}
