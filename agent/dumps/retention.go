package dumps

import "slices"

// The storage keeps the newest seven copies, and every seventh for four weeks. They are chosen by number, because a
// board's clock may be wrong.
const (
	keptDaily  = 7
	keptWeekly = 4
)

// copyOf is a dump on the backup storage.
type copyOf struct {
	File
	number int
}

// retention splits the copies, which are sorted newest first. The outdated ones go in any case, and the expendable ones
// go in their order while the storage is short of room.
//
// The newest copy of each database always stays, because a fleet that has started over may have nothing else left of
// the old one. The largest copy of a database goes last, so that one which has lost most of its rows does not push out
// all good dumps.
func retention(copies []copyOf) (outdated, expendable []copyOf) {
	var largest []copyOf
	weekly := 0
	for i, c := range copies {
		sameDatabase := func(other copyOf) bool { return other.Database == c.Database }
		outgrows := func(other copyOf) bool {
			return sameDatabase(other) && (other.Size > c.Size || other.Size == c.Size && other.number > c.number)
		}
		isWeekly := c.number%keptDaily == 1 && weekly < keptWeekly
		if isWeekly {
			weekly++
		}
		switch {
		case !slices.ContainsFunc(copies[:i], sameDatabase):
		case !slices.ContainsFunc(copies, outgrows):
			largest = append(largest, c)
		case i < keptDaily || isWeekly:
			expendable = append(expendable, c)
		default:
			outdated = append(outdated, c)
		}
	}
	slices.Reverse(expendable)
	slices.Reverse(largest)
	return outdated, append(expendable, largest...)
}
