package daemon

import (
	"errors"
	"net/netip"
	"strings"

	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/exit"
)

// BoardFlags say what this board is instead of letting the agent find out.
type BoardFlags struct {
	name, address, iface, identity string
}

func (b *BoardFlags) Add(flags *pflag.FlagSet) {
	flags.Var((*nameFlag)(&b.name), "name", "name of this board (default: the host name)")
	flags.StringVar(&b.address, "address", "", "advertise this `IP` instead of detecting the address")
	flags.StringVar(&b.iface, "interface", "", "advertise an address of this interface")
	flags.StringVar(&b.identity, "identity", "",
		"identify the board by this text, not by its hardware (for containers)")
}

func (b *BoardFlags) parseAddress() (netip.Addr, error) {
	if b.address == "" {
		return netip.Addr{}, nil
	}
	ip, err := netip.ParseAddr(b.address)
	if err != nil || ip.IsUnspecified() || ip.IsMulticast() {
		return netip.Addr{}, exit.Usage("specify one IP address of this board, such as 10.0.0.211",
			"--address %s: not an IP address that other boards can reach", b.address)
	}
	if b.iface != "" {
		return netip.Addr{}, exit.Usage("remove one of them", "--address and --interface cannot be used together")
	}
	return ip.Unmap(), nil
}

var BoardFlagNames = [...]string{"name", "address", "interface", "identity"}

// nameFlag takes the name of a board. A founder's name goes into
// etcd's initial-cluster, where '=' and ',' part the members.
type nameFlag string

func (n *nameFlag) String() string { return string(*n) }

func (n *nameFlag) Type() string { return "string" }

func (n *nameFlag) Set(s string) error {
	odd := func(r rune) bool {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		return !letter && (r < '0' || r > '9') && r != '-' && r != '_' && r != '.'
	}
	if s == "" || len(s) > 63 || strings.ContainsFunc(s, odd) {
		return errors.New("must be 1 to 63 characters from a-z, A-Z, 0-9, '-', '_' and '.'")
	}
	*n = nameFlag(s)
	return nil
}
