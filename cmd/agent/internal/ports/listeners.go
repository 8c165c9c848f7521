// Package ports finds the programs that listen on a profile's ports, before Muster's service is enabled. Otherwise
// Muster could win those ports at the next boot, and the other program would no longer start.
//
// The listeners come from a shell script, because "agent install" needs them from hosts that do not have Muster yet.
package ports

import (
	"context"
	_ "embed"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os/exec"
	"regexp"
	"strconv"
	"strings"

	"muster/internal/quote"
)

// Script prints the listeners of the host that runs it, apart from those of Muster's service.
//
//go:embed listeners.sh
var Script string

// Listener is a socket that waits for connections or datagrams.
type Listener struct {
	Protocol string // TCP or UDP
	Address  netip.AddrPort
	PID      int    // 0: unknown
	Program  string // safe to show on a terminal
}

// Holder names the program for a message.
func (l Listener) Holder() string {
	if l.PID == 0 {
		return "an unknown program"
	}
	return fmt.Sprintf("%s (process %d)", l.Program, l.PID)
}

// Here returns the listeners of this computer.
func Here(ctx context.Context) ([]Listener, error) {
	said, err := exec.CommandContext(ctx, "/bin/sh", "-c", Script).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, quote.Text(strings.TrimSpace(string(said))))
	}
	return Parse(string(said)), nil
}

var listenerLine = regexp.MustCompile(`(?m)^(TCP|UDP) ([0-9A-F]{8}|[0-9A-F]{32}):([0-9A-F]{4}) (\d+) ?(.*)$`)

// Parse reads the output of [Script].
func Parse(said string) (all []Listener) {
	for _, m := range listenerLine.FindAllStringSubmatch(said, -1) {
		port, _ := strconv.ParseUint(m[3], 16, 16) // the pattern has accepted both
		pid, _ := strconv.Atoi(m[4])
		all = append(all, Listener{m[1], netip.AddrPortFrom(parseAddress(m[2]), uint16(port)), pid, quote.Text(m[5])})
	}
	return all
}

// parseAddress reads words of 32 bits in the host's byte order, which is little-endian on all supported boards.
func parseAddress(digits string) netip.Addr {
	var bytes []byte
	for ; digits != ""; digits = digits[8:] {
		word, _ := strconv.ParseUint(digits[:8], 16, 32)
		bytes = binary.LittleEndian.AppendUint32(bytes, uint32(word))
	}
	address, _ := netip.AddrFromSlice(bytes)
	return address.Unmap()
}
