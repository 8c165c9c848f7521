package judge

import (
	"slices"

	"muster/bootstrap"
)

func (j *Judge) flaps(board string) bool { return slices.Contains(j.s.Flapping, board) }

// soundStandby reports whether a board that does not flap could take a seat.
func (j *Judge) soundStandby() bool {
	return slices.ContainsFunc(j.standbys(""), func(p bootstrap.Peer) bool { return !j.flaps(p.ID) })
}

// removeFlapping: a flapping voter goes only if that costs no vote, and the cluster gains by it.
func (j *Judge) removeFlapping(m *bootstrap.Member) {
	j.rule(j.flaps(j.hostOf(m.ID).Board) && !j.seen(m.ID), "only a flapping voter that is away is removed for flapping")
	never := slices.ContainsFunc(j.s.Peers, func(p bootstrap.Peer) bool { return p.Alive && p.ReplaceAfter < 0 })
	j.rule(j.s.Want.ReplaceAfter > 0 && !never, "no voter is replaced while a profile says never")
	j.rule(j.replaceable() && j.soundStandby(), "a flapping voter is removed only for a sound standby")
	sound := slices.DeleteFunc(j.voters(), func(o bootstrap.Member) bool {
		if o.ID == j.s.Disk.Member {
			return j.flaps(j.s.Self.ID)
		}
		return !j.active(o.ID) || j.flaps(j.hostOf(o.ID).Board)
	})
	j.rule(2*len(sound) >= len(j.voters()), "the voters that stay are a quorum without those that flap")
}
