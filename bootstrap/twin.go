package bootstrap

import (
	"maps"
	"time"
)

// twinAfter is how long this board's own ID may be seen alive elsewhere before it is a twin. State.Shadow is where that
// is (discovery/boards.go): it counts once a board has answered there, or at once if its version answers no questions.
const twinAfter = 20 * time.Second

// beside reports whether another board has lived with this one's ID for long enough.
func (s State) beside() bool { return lasts(s.Shadowed, s.Now, twinAfter) }

// anotherIdentity is what the owner of two boards with one ID can do.
const anotherIdentity = "give one of the two another identity: write MUSTER_IDENTITY=NAME, with any name, into its " +
	"/etc/default/muster, and restart its agent"

// besideTwin holds until one of the two boards has an identity of its own.
func besideTwin(s State) Action {
	if besideCopy(s) || besideOriginal(s) {
		which := map[bool]string{true: "that one", false: "this one"}[besideCopy(s)]
		return hold(Twin, "another living board at "+s.Shadow+" has the same board ID; "+which+" is the copy, and "+
			"may hold the newest data", copyGivesWay+": switch them on; if there are no other voters, keep the copy "+
			"and switch the original off")
	}
	return hold(Twin, "another living board at "+s.Shadow+" has the same board ID",
		anotherIdentity+"; or, where one is a copy, stop its agent, remove its state directory, and start it")
}

// watchTwins keeps which board IDs are or were lately shown by two boards.
func (s State) watchTwins(prev State) State {
	twins := maps.Clone(prev.Twins)
	maps.DeleteFunc(twins, func(_ string, at time.Time) bool { return s.Now.Sub(at) >= twinLately })
	note := func(board string) {
		if twins == nil {
			twins = map[string]time.Time{}
		}
		twins[board] = s.Now
	}
	for _, p := range s.Peers {
		if p.Alive && p.Doubled {
			note(p.ID)
		}
	}
	if s.beside() && !s.Disk.Overtaken { // else the member is to be removed as soon as the copy has given way
		note(s.Self.ID)
	}
	if s.Twins = twins; len(twins) == 0 {
		s.Twins = nil
	}
	return s
}

// IsTwin says, for this board's badge, that another living board shows this one's ID or
// lately did.
func IsTwin(s State) bool { return s.doubled(s.Self.ID) }
