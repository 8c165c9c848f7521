package discovery

import (
	"net/netip"
	"slices"
)

// askFunc returns those of the boards that answer when they are asked from an address.
type askFunc func(from netip.Addr, boards []netip.Addr) []netip.Addr

// options is what a board knows when it decides whether to move. The decision does no I/O but through ask.
type options struct {
	ranked     []candidate // the best first; never empty
	held       Choice
	subnet     netip.Prefix // of held; zero: it was not there since the agent started
	beside     []netip.Addr // what else was on the link of held
	redirected bool         // the owner has changed the Selector since held was chosen
	waited     bool         // held has been gone for as long as a board waits for it

	fleet  Fleet
	living []netip.Addr // the boards that gossip shows
	known  []netip.Addr // these, and the boards that were seen before
	ask    askFunc
}

// verdict is the address that a board advertises next.
type verdict struct {
	candidate
	lost      Loss
	waits     bool // not yet: the held address may come back
	unsettled bool // later answers of the fleet may change the verdict
}

func (o options) choose() verdict {
	i := slices.IndexFunc(o.ranked, func(c candidate) bool { return c.ip == o.held.Address })
	switch {
	case i >= 0:
		return o.stayOrMove(i)
	case !o.held.Address.IsValid() || o.redirected:
		return verdict{candidate: o.ranked[0]}
	}
	return o.replace()
}

// free reports whether the board has nothing to lose by a move: it still looks for its fleet.
func (o options) free() bool { return len(o.known) == 0 && !o.fleet.Joined && o.fleet.Boards != 1 }

// stayOrMove decides for a board that has its address, which is o.ranked[place].
func (o options) stayOrMove(place int) verdict {
	present, lost := o.ranked[place], o.held.Lost
	if o.free() {
		return o.moveTo(o.ranked[0], false)
	}
	alone := lost.Alone && len(o.reached(present)) == 0
	for i, c := range o.ranked {
		if better := i < place; i != place && (better || alone) && o.outdoes(c, present, better) {
			return o.moveTo(c, false)
		}
	}
	if alone && len(o.living) == 0 && present.ip != lost.Address {
		// The present address has never worked, and the lost one did. All boards may be astray, so that none answers.
		for i, c := range o.ranked {
			if i != place && lost.returnsAs(c, present) && (i < place || !present.Prefix.Contains(c.ip)) {
				return o.moveTo(c, true)
			}
		}
	}
	v := o.moveTo(present, alone)
	v.unsettled = place > 0 || alone
	return v
}

// outdoes reports whether the board has evidence for a move from present to next.
func (o options) outdoes(next, present candidate, better bool) bool {
	familiar := next.link == present.link || present.Prefix.Contains(next.ip) || o.held.Lost.returnsAs(next, present)
	if len(o.known) == 0 || o.fleet.Boards == 1 && len(o.living) == 0 {
		// Nobody can be asked, and the board's clients know it on its present network.
		return better && familiar
	}
	var there []netip.Addr
	if familiar {
		// Behind a firewall or NAT, a living board answers at neither address.
		there = o.ask(next.ip, o.known)
	} else {
		there = o.reached(next)
	}
	if len(there) == 0 {
		return false
	}
	// Asked second, so that a network that has just healed does not count against the present address.
	here := o.ask(present.ip, o.known)
	// A board that is off may not reach an unfamiliar network.
	return len(here)+len(o.living) == 0 || better && covers(there, here) && (familiar || o.whole(there))
}

// replace decides for a board whose address is gone.
func (o options) replace() verdict {
	doubtful := func(c candidate) bool {
		return !o.waited && c.ip != o.held.Lost.Address &&
			(o.held.Address.Is4() && c.ip.Is6() || slices.Contains(o.beside, c.ip))
	}
	if best := o.ranked[0]; o.free() {
		v := o.afterLoss(best, false)
		v.waits = doubtful(best)
		return v
	}
	for _, c := range o.ranked {
		// Another lease needs no evidence. If all boards have one, none answers until it has moved.
		sameLink := c.link == o.held.Link && c.ip.Is4() == o.held.Address.Is4()
		if !doubtful(c) && (sameLink || o.subnet.Contains(c.ip) || c.Prefix.Contains(o.held.Address)) {
			return o.afterLoss(c, true)
		}
	}
	for _, c := range o.ranked {
		if doubtful(c) {
			continue
		}
		if there := o.reached(c); len(there) > 0 && (o.waited || len(o.living) > 0 || o.whole(there)) {
			return o.afterLoss(c, false)
		}
	}
	// The whole fleet may have moved to that network.
	v := o.afterLoss(o.ranked[0], true)
	v.waits, v.unsettled = !o.waited && v.ip != o.held.Lost.Address, true
	return v
}

// afterLoss is the verdict for the address that replaces a lost one.
func (o options) afterLoss(c candidate, alone bool) verdict {
	if !o.held.Lost.Alone && c.ip != o.held.Lost.Address { // else the earlier one is the last that worked
		o.held.Lost = Loss{Address: o.held.Address, Link: o.held.Link}
	}
	return o.moveTo(c, alone)
}

// moveTo is the verdict for an address. The board remembers a loss until it is back there, and not alone.
func (o options) moveTo(c candidate, alone bool) verdict {
	lost := o.held.Lost
	lost.Instead, lost.Alone = c.ip, alone
	if !lost.Address.IsValid() || c.ip == lost.Address && (!alone || o.fleet.Boards == 1) {
		lost = Loss{}
	}
	return verdict{candidate: c, lost: lost}
}

// returnsAs reports whether c is the lost address, or another lease in its place while the board is elsewhere.
func (l Loss) returnsAs(c, present candidate) bool {
	inPlace := func(c candidate) bool { return c.link == l.Link && c.ip.Is4() == l.Address.Is4() }
	return c.ip == l.Address || inPlace(c) && !inPlace(present)
}

// reached returns the boards that answer at an address; none if a living one does not. One of those is asked first,
// which spares a large fleet the rest for as long as a VPN is up.
func (o options) reached(c candidate) []netip.Addr {
	if len(o.known) == 0 {
		return nil
	}
	if c.ip == o.held.Address {
		return o.ask(c.ip, o.known)
	}
	if len(o.living) > 0 && len(o.ask(c.ip, o.living[:1])) == 0 {
		return nil
	}
	if there := o.ask(c.ip, o.known); covers(there, o.living) {
		return there
	}
	return nil
}

// whole reports whether these are all the other boards. Boards that were replaced stay known.
func (o options) whole(boards []netip.Addr) bool {
	return len(boards) >= min(len(o.known), o.fleet.Boards-1)
}

func covers(all, some []netip.Addr) bool {
	return !slices.ContainsFunc(some, func(a netip.Addr) bool { return !slices.Contains(all, a) })
}
