package ports

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/profiles"
)

// Check refuses if a program listens on one of these ports.
func Check(wanted []profiles.Port, listeners []Listener) error {
	var holders, keys []string
	held := map[string][]string{}
	remedy := problem.Remedy{}
	for _, port := range wanted {
		for _, l := range listeners {
			if !l.takes(port) {
				continue
			}
			holders = appendNew(holders, l.Holder())
			held[l.Holder()] = appendNew(held[l.Holder()], fmt.Sprintf("%s port %d", l.Protocol, port.Number))
			keys = appendNew(keys, port.Key)
			if l.Program == "etcd" {
				remedy = problem.PortTakenByEtcd.Remedy()
			}
		}
	}
	if holders == nil {
		return nil
	}
	if remedy.Cause == "" {
		remedy = problem.PortTaken.Remedy(strings.Join(keys, ", "))
	}
	var faults []string
	for _, holder := range holders {
		faults = append(faults, holder+" listens on "+strings.Join(held[holder], " and "))
	}
	return exit.Refuse("Muster's ports are in use: "+strings.Join(faults, ", and "), remedy)
}

func (l Listener) takes(port profiles.Port) bool {
	at := l.Address.Addr()
	switch {
	case int(l.Address.Port()) != port.Number, l.Protocol == "UDP" && !port.UDP:
		return false
	case port.Address.IsValid():
		return at == port.Address || at.IsUnspecified() || port.Address.IsUnspecified()
	}
	// The board's address is not known yet, and may change. But it is none of those that the boards of a demo have.
	return !at.IsLoopback() || at.Is6() || at == netip.AddrFrom4([4]byte{127, 0, 0, 1})
}

func appendNew(list []string, item string) []string {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}
