package boards

import (
	"fmt"
	"os"
)

// mostAddresses is how many boards boardAddress can number.
const mostAddresses = 244

// WithStaticNeighbours gives each board a permanent ARP entry for each other one, and no IPv6. Permanent entries do not
// count against the limit behind [Most], so the lab may be larger. Its boards must keep their addresses and cables.
func WithStaticNeighbours() Option { return func(s *settings) { s.static = true } }

func (l *Lab) pinNeighbours() error {
	return l.each(l.boards, func(b *Board) error {
		var lines []string
		for _, o := range l.boards {
			if o != b {
				lines = append(lines, fmt.Sprintf("neigh replace %s lladdr %s dev eth0 nud permanent",
					boardAddress(o.Index).Addr(), o.MAC))
			}
		}
		if err := ipBatch(l.namespace(b.Index), lines...); err != nil {
			return err
		}
		// The file belongs to the network namespace of the thread that opens it.
		return b.InNetwork(func() error {
			return os.WriteFile("/proc/sys/net/ipv6/conf/eth0/disable_ipv6", []byte("1"), 0)
		})
	})
}
