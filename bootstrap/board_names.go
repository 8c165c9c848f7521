package bootstrap

import (
	"fmt"
	"strings"
)

// BoardNames returns a unique name for each board, by ID. The name is the host name, plus a prefix of the board ID where
// two boards share one (every Raspberry Pi is called raspberrypi). A founder keeps its name from the plan until its
// host is renamed, and no other board gets that name.
func BoardNames(s State) map[string]string {
	hosts := map[string]string{s.Self.ID: s.Self.Name}
	for _, p := range s.Peers {
		hosts[p.ID] = p.Name
	}
	out := map[string]string{}
	taken := map[string]bool{}
	if s.Plan != nil {
		for _, f := range s.Plan.Founders {
			if taken[f.Name] = true; derivedFrom(f.Name, hosts[f.Board], f.Board) {
				out[f.Board] = f.Name
			}
		}
	}
	shared := map[string]int{}
	for _, host := range hosts {
		shared[host]++
	}
	for id, host := range hosts {
		if out[id] != "" {
			continue
		}
		if host == "" || shared[host] > 1 || taken[host] {
			host = suffixed(host, id)
		}
		out[id] = host
	}
	return out
}

// derivedFrom reports whether a name in a plan is the host name, with or without a prefix of the board ID. An unknown
// host name counts as unchanged.
func derivedFrom(name, host, board string) bool {
	piece, suffixed := strings.CutPrefix(name, host+"-")
	return host == "" || name == host || name == board || suffixed && strings.HasPrefix(board, piece)
}

func suffixed(host, id string) string {
	if host == "" {
		host = "board"
	}
	return fmt.Sprintf("%s-%.6s", host, id)
}
