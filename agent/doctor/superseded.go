package doctor

import (
	"slices"

	"muster/internal/quote"
)

// superseded are boards that are gone, and whose address another board now has to itself. A board without a serial
// number does that to its former self when it is re-flashed. So does a board that takes the address of a living one,
// and only the owner can tell which it is.
func superseded(f fleet, known causes) (all causes) {
	if slices.ContainsFunc(f.boards, func(b *board) bool { return b.warns("address/shared") }) {
		return nil
	}
	for _, b := range f.where(func(b *board) bool { return f.absenceOf(b) == addressTaken && !known.hide(b) }) {
		heir := f.sharing(b)[0]
		if b.Alive || heir.report == nil {
			continue
		}
		c := cause{out: []*board{b}, hides: []*board{b}, Finding: finding("address/shared", Broken,
			[]string{heir.Name, b.Name}, b.Name+" is gone, and "+heir.Name+" now has its address, "+b.Address,
			"if they are two boards, give one of them another address, and make sure that "+b.Name+" is on")}
		const same = "if it is one board that was re-flashed, "
		switch {
		case !b.Voter:
			c.Help = append(c.Help, same+"`agent forget "+quote.Shell(b.Name)+"` drops the old name")
		case b.Member != "" && heir.in("join/standby") && slices.ContainsFunc(f.boards, (*board).hasQuorum):
			c.Help = append(c.Help, same+"`agent etcdctl member remove "+quote.Shell(b.Member)+
				"` frees its old seat now, without the wait for heal.replace_after")
		}
		all = append(all, c)
	}
	return all
}
