package doctor

import (
	"slices"

	"muster/internal/problem"
	"muster/internal/quote"
)

// superseded are boards that are gone, and whose address another board now has to itself. That is no conflict: a new
// board gets a dead one's lease, and a board without a serial number succeeds itself when it is re-flashed.
func superseded(f fleet, known causes) (all causes) {
	if f.conflict() {
		return nil
	}
	for _, b := range f.where(func(b *board) bool { return f.absenceOf(b) == addressTaken && !known.hide(b) }) {
		successor := f.sharing(b)[0]
		if b.Alive || successor.report == nil && !f.unasked {
			continue
		}
		remedy := problem.AddressPassedOn.Remedy(b.Name)
		switch {
		case !b.Voter:
			remedy = remedy.Then(problem.ForgetFormer.Remedy(quote.Shell(b.Name)))
		case b.Member != "" && successor.in("join/standby") && slices.ContainsFunc(f.boards, (*board).hasQuorum):
			remedy = remedy.Then(problem.RemoveFormer.Remedy(quote.Shell(b.Member)))
		}
		p := problem.GoneCheck.Found(b.Name + " is offline, and " + successor.Name + " now has its address, " + b.Address).
			Briefly(b.Name + " is offline")
		all = append(all, cause{out: []*board{b}, hides: []*board{b}, Finding: FindingAt([]string{b.Name},
			p.Because(remedy))})
	}
	return all
}

// conflict reports whether some board has seen two boards use one address at the same time.
func (f fleet) conflict() bool {
	return slices.ContainsFunc(f.boards, func(b *board) bool { return b.warns("address/shared") })
}
