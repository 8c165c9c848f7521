//go:build !linux

package endpoint

import "net"

func userOf(*net.TCPConn) int { return -1 }
