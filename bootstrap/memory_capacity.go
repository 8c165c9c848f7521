package bootstrap

import (
	"cmp"
	"slices"
)

// Capacity is what the smallest of the voters and learners holds. Without Memory it is unknown.
type Capacity struct {
	WeakestMember
	Board   string   // the name of the smallest
	Unknown []string // members whose memory is not known; they may be smaller
}

// Keys returns the documented number of keys, with which all maintenance still has room.
func (c Capacity) Keys() int64 { return 200_000 * (c.Memory >> 20) / 512 }

// Database returns the documented size of the database in bytes, as whole MiB.
func (c Capacity) Database() int64 { return 100 * (c.Memory >> 20) / 512 << 20 }

// Limit returns where a member refuses more. Its clients count against its own memory.
func (c Capacity) Limit(ownMemory int64) Load {
	limit, shared := LoadLimit(ownMemory), LoadLimit(c.Memory)
	limit.Keys, limit.Revisions, limit.Leases = shared.Keys, shared.Revisions, shared.Leases
	return limit
}

// CapacityOf finds the weakest member. A board that is off counts with its last known memory, because it applies all
// writes when it returns. Its watches have ended.
func CapacityOf(s State) (c Capacity) {
	for _, m := range latestMembers(s) {
		host, _ := hostOf(s, m.ID)
		board := cmp.Or(host.Board, offeredTo(s, m.ID))
		mib, name := host.MemoryMiB, nameOf(s, &m)
		if p := peerByID(s.Peers, board); board == s.Self.ID {
			mib, name, c.FanOut = s.Self.Memory>>20, s.Self.Name, max(c.FanOut, s.Strain.FanOut)
		} else if p != nil {
			if mib, name = cmp.Or(p.MemoryMiB, mib), peerName(s, *p); p.Alive {
				c.FanOut = max(c.FanOut, p.FanOut)
			}
		}
		switch memory := mib << 20; {
		case memory <= 0:
			c.Unknown = append(c.Unknown, name)
		case c.Memory == 0 || memory < c.Memory || memory == c.Memory && name < c.Board:
			c.Memory, c.Board = memory, name
		}
	}
	slices.Sort(c.Unknown)
	return c
}

// latestMembers returns the newest member list at hand. A running member reports each change at once.
func latestMembers(s State) []Member {
	current := s.Etcd.Proc == ProcRunning && len(s.Disk.Members) > 0
	if !current && len(s.Cluster.Members) > 0 && s.Cluster.ID == ownCluster(s) {
		return s.Cluster.Members
	}
	return membersOnDisk(s)
}

// learnMemory notes the memory of the members' boards, so that one which stays off after a power cut still counts.
func learnMemory(hosts []MemberHost, peers []Peer) (_ []MemberHost, changed bool) {
	for i, host := range hosts {
		if p := peerByID(peers, host.Board); p != nil && p.MemoryMiB > 0 && p.MemoryMiB != host.MemoryMiB {
			hosts, changed = slices.Clone(hosts), true
			hosts[i].MemoryMiB = p.MemoryMiB
		}
	}
	return hosts, changed
}
