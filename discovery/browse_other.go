//go:build !linux

package discovery

import (
	"errors"
	"net"
)

// listenInGroup fails, so other systems ask only from a random port. The firewall of macOS filters by application.
func listenInGroup(*net.Interface, bool) (*net.UDPConn, error) { return nil, errors.ErrUnsupported }
