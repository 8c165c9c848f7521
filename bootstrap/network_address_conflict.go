package bootstrap

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"muster/internal/problem"
)

// beaconSpread is the longest time between two boards' answers to one beacon query. An address cannot pass from one
// board to another that quickly.
const beaconSpread = time.Second

const (
	// conflictAfter is how long two boards must keep appearing at one address to count as a conflict. Gossip shows a
	// dead board as alive for some seconds after its DHCP lease has passed to another.
	conflictAfter = 30 * time.Second
	// conflictTTL is how long a conflict is remembered. Gossip hears the two boards alternately, about half a minute
	// apart.
	conflictTTL = 3 * time.Minute
)

// watchAddresses tracks the addresses at which gossip shows several boards. Beacons detect that sooner where multicast
// works.
func (s State) watchAddresses(prev State) State {
	at := map[string][]string{}
	claims := func(address, name, id string) {
		if who := claimant(name, id); address != "" && id != s.Self.ID && !slices.Contains(at[address], who) {
			at[address] = append(at[address], who)
		}
	}
	for _, p := range s.Peers {
		if p.Alive {
			claims(p.Address, p.Name, p.ID)
		}
	}
	for _, b := range s.Contested {
		claims(b.Address, b.Name, b.Board)
	}
	s.Clashes = nil
	keep := func(address string, c Clash) {
		if s.Clashes == nil {
			s.Clashes = map[string]Clash{}
		}
		s.Clashes[address] = c
	}
	for address, c := range prev.Clashes {
		if s.Now.Sub(c.Last) < conflictTTL {
			keep(address, c)
		}
	}
	for address, boards := range at {
		if len(boards) > 1 || address == s.Self.Address {
			keep(address, Clash{Boards: boards, First: since(s.Clashes[address].First, s.Now, true), Last: s.Now})
		}
	}
	return s
}

// sharesAddress reports whether another board may be at this board's address. The two cannot hear each other.
func sharesAddress(s State) bool {
	c, ok := s.Clashes[s.Self.Address]
	return ok && (s.Now.Sub(c.Last) < lostAfter || c.Last.Sub(c.First) >= conflictAfter)
}

// addressWarnings warns of a lost own address and of addresses that two boards share.
func addressWarnings(s State) []problem.Problem {
	var all []problem.Problem
	if s.Self.Address != "" && s.Self.Lacks != "" {
		all = append(all, problem.AddressGone.Found(fmt.Sprintf("this board no longer has its address %s, where "+
			"the other boards look for it: %s", s.Self.Address, s.Self.Lacks)).Because(s.Self.addressRemedy()))
	}
	from := addressClaims(s)
	for _, at := range slices.Sorted(maps.Keys(from)) {
		if boards := claimants(s, at, from[at]); at == s.Self.Address && len(boards) > 0 {
			all = append(all, problem.AddressShared.Found("this board's address "+at+" is also used by "+someOf(boards)))
		} else if len(boards) > 1 {
			all = append(all, problem.AddressShared.Found(someOf(boards)+" use the same address, "+at))
		}
	}
	return Warn(all...)
}

// addressRemedy returns the remedy for Lacks, which package discovery has chosen.
func (s Self) addressRemedy() problem.Remedy {
	return problem.Remedy{Steps: s.Remedy}.As(problem.AddressLacking)
}

// offNetwork is the remedy for whatever a board misses while it Lacks a link or an address.
func (s Self) offNetwork() problem.Remedy {
	return problem.OffNetwork.Remedy(s.Lacks).Then(s.addressRemedy())
}

// addressClaims returns the addresses that may be shared, each with the beacons received from it.
func addressClaims(s State) map[string][]Beacon {
	from := make(map[string][]Beacon, len(s.Beacons))
	for at := range s.Clashes {
		from[at] = nil
	}
	for _, b := range s.Beacons {
		from[b.Address] = append(from[b.Address], b)
	}
	maps.DeleteFunc(from, func(at string, beacons []Beacon) bool {
		_, clashes := s.Clashes[at]
		return len(beacons) == 1 && at != s.Self.Address && !clashes
	})
	return from
}

// claimants names the boards that used an address at the same time as this board or, for another address, as the board
// that answered last. A board that has passed its address on does not count.
func claimants(s State, at string, beacons []Beacon) []string {
	since := s.Here.Add(beaconSpread)
	if at != s.Self.Address {
		since = time.Time{}
		for _, b := range beacons {
			if b.Seen.After(since) {
				since = b.Seen
			}
		}
		since = since.Add(-beaconSpread)
	}
	var boards []string
	if c := s.Clashes[at]; c.Last.Sub(c.First) >= conflictAfter {
		boards = slices.Clone(c.Boards)
	}
	for _, b := range beacons {
		name := claimant(b.Name, b.Board)
		if b.Board != s.Self.ID && b.Seen.After(since) && !slices.Contains(boards, name) {
			boards = append(boards, name)
		}
	}
	slices.SortFunc(boards, strings.Compare)
	return boards
}

// claimant adds an ID prefix to a name, because boards flashed from one image share a host name.
func claimant(name, id string) string { return fmt.Sprintf("%s (%.6s)", name, id) }
