package tcpsock

import (
	"fmt"
	"iter"
	"net"
	"net/netip"
	"net/url"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// At are the files of this process that are TCP sockets at a URL's address: embed gives no way to its own.
// A file may be closed, and its number be another one's, at any moment.
func At(listenURL string) (iter.Seq[int], error) {
	u, err := url.Parse(listenURL)
	if err != nil {
		return nil, fmt.Errorf("invalid listen URL: %w", err)
	}
	port, err := strconv.Atoi(u.Port())
	if err != nil {
		return nil, fmt.Errorf("invalid listen URL %s: %w", listenURL, err)
	}
	at := (&net.TCPAddr{IP: net.ParseIP(u.Hostname()), Port: port}).String()
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return nil, fmt.Errorf("cannot look for the sockets of %s: %w", at, err)
	}
	return func(yield func(int) bool) {
		for _, entry := range files {
			fd, err := strconv.Atoi(entry.Name())
			if err != nil {
				continue
			}
			if addressOf(syscall.Getsockname, fd) == at && !yield(fd) {
				return
			}
		}
	}, nil
}

// Listens reports whether a socket listens.
func Listens(fd int) bool {
	is, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ACCEPTCONN)
	return err == nil && is != 0
}

// RemoteAddress is the address at the other end of a connection, as package net writes it; "" if there is none.
func RemoteAddress(fd int) string { return addressOf(syscall.Getpeername, fd) }

func addressOf(end func(fd int) (syscall.Sockaddr, error), fd int) string {
	name, _ := end(fd) // nil after an error
	switch a := name.(type) {
	case *syscall.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), uint16(a.Port)).String()
	case *syscall.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(a.Addr).Unmap(), uint16(a.Port)).String()
	}
	return ""
}

// Inode returns the inode of an open file, or 0 if it is closed.
func Inode(fd int) uint64 {
	var file unix.Stat_t
	if unix.Fstat(fd, &file) != nil {
		return 0
	}
	return uint64(file.Ino)
}

// Shutdown shuts a connection down, unless its descriptor has been reused meanwhile.
//
// A socket without a peer is spared: it may be the client port between bind(2) and listen(2). Linux refuses to shut
// that down with ENOTCONN, but marks it all the same, and every connection that it accepts inherits the mark.
func Shutdown(fd int, socket uint64) bool {
	own, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(own)
	return socket != 0 && Inode(own) == socket && RemoteAddress(own) != "" && unix.Shutdown(own, unix.SHUT_RDWR) == nil
}
