package judge

import (
	"cmp"
	"slices"

	"muster/bootstrap"
)

// memory returns the MiB of a member's board as last known; 0: unknown.
func (j *Judge) memory(member string) int64 {
	if member == j.s.Disk.Member {
		return j.s.Self.Memory >> 20
	}
	host := j.hostOf(member)
	for _, p := range j.s.Peers {
		if p.Member == member || p.ID == host.Board {
			return cmp.Or(p.MemoryMiB, host.MemoryMiB)
		}
	}
	return host.MemoryMiB
}

// reaches reports whether a load, which may lag by a 32nd, is at a limit of a board with so many MiB.
func reaches(load bootstrap.Load, mib int64) bool {
	limit := bootstrap.LoadLimit(mib << 20)
	return mib > 0 && (load.Keys*33 > limit.Keys*32 || load.Revisions*33 > limit.Revisions*32 ||
		load.Leases*33 > limit.Leases*32)
}

// small reports whether a board cannot hold the data, or lately could not.
func (j *Judge) small(mib int64) bool {
	peak := &j.s.Peak
	return reaches(j.s.Etcd.Load, mib) || mib > 0 && mib<<20 < max(peak.Present.Least, peak.Before.Least)
}

// refusesWith reports whether a further member with so many MiB makes the cluster refuse writes that its voters take.
// With doubt, a database that is not counted yet may consist of the smallest keys.
func (j *Judge) refusesWith(mib int64, doubt bool) bool {
	s := &j.s
	refuses := j.small(mib) && reaches(s.Etcd.Load, mib/2)
	if doubt && s.Etcd.Load.Revisions == 0 && s.Self.Memory > 0 {
		refuses = refuses || reaches(bootstrap.Load{Keys: s.Etcd.InUse / 46}, mib)
	}
	return refuses && !slices.ContainsFunc(j.voters(), func(m bootstrap.Member) bool {
		other := j.memory(m.ID)
		return other > 0 && other-other/8 <= mib
	})
}

// seatsByMemory holds the choice of a learner to rule 8.
func (j *Judge) seatsByMemory(p bootstrap.Peer) {
	j.rule(!j.refusesWith(p.MemoryMiB, true), "no board that would make the cluster refuse writes gets a seat")
	j.rule(!j.small(p.MemoryMiB) || !slices.ContainsFunc(j.standbys(""), func(o bootstrap.Peer) bool {
		return !j.small(o.MemoryMiB) && j.s.Tried[o.ID].Times == 0
	}), "a board that cannot hold the data comes last")
}

// keepsCapacity judges the choice of a surplus voter.
func (j *Judge) keepsCapacity(m *bootstrap.Member) {
	if m.Learner || !j.active(m.ID) || j.small(j.memory(m.ID)) {
		return
	}
	j.rule(!slices.ContainsFunc(j.voters(), func(o bootstrap.Member) bool {
		return o.ID != j.s.Disk.Member && j.claimant(o.ID) != nil && j.small(j.memory(o.ID))
	}), "a voter that holds the data is not surplus beside a follower that cannot")
}
