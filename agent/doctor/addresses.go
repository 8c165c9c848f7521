package doctor

import (
	"fmt"
	"slices"

	"muster/internal/problem"
)

// addressConflicts returns the running boards that gossip at an address which b claims in its distress broadcast.
func (f fleet) addressConflicts(b *board) []*board {
	return f.where(func(o *board) bool {
		// Gossip may have given up the displaced board, because many of its packets reach b.
		runs := o.Alive || o.answered() || o.call != nil || f.echoes(o)
		// If all of them do, the probes are refused by b, which does not listen on an address that it knows to be taken.
		displaced := b.call.Why != "" && b.Address != o.Address && f.absenceOf(o) == stopped
		return o != b && (runs || displaced) && slices.Contains(b.call.Addresses, o.Address)
	})
}

// distressed are the boards that have not answered, and whose calls give an address as the reason. The boards whose
// address one of them has taken share its entry, because their packets go astray too.
func distressed(f fleet) (all causes) {
	var lacking []*board
	for _, b := range f.where(func(b *board) bool { return b.call != nil && !b.answered() }) {
		switch rivals := f.addressConflicts(b); {
		case all.hide(b):
		case len(rivals) > 0:
			both := append([]*board{b}, rivals...)
			c := cause{hides: both, out: slices.DeleteFunc(slices.Clone(both), (*board).answered)}
			p := problem.AddressSharedCheck.Found(fmt.Sprintf("%s has the same address as %s (%s)", b.Name, rivals[0].Name,
				rivals[0].Address))
			// A new board calls as long as gossip shows its predecessor.
			if b.call.Why == "" && !f.conflict() &&
				!slices.ContainsFunc(rivals, func(o *board) bool { return o.answered() || o.call != nil }) {
				p = p.Because(problem.PerhapsPassedOn.Remedy(rivals[0].Name))
			}
			c.Finding = FindingAt(namesOf(both), p)
			all = append(all, c)
		case b.call.Why != "":
			lacking = append(lacking, b)
		}
	}
	for _, group := range groups(lacking, func(b *board) string { return b.call.Why }) {
		names, call := namesOf(group), group[0].call
		fault := agree(names, " is powered on, but has lost its IP address: ",
			" are powered on, but have lost their IP addresses: ")
		if slices.Contains(call.Addresses, group[0].Address) {
			fault = is(names) + "powered on, but cut off from the other boards: "
		}
		p := problem.AddressGoneCheck.Found(join(names) + fault + call.Why).
			Because(problem.Note(call.Help).As(problem.AddressLacking))
		all = append(all, cause{out: group, hides: group, Finding: FindingAt(names, p)})
	}
	return all
}
