package bootstrap

import (
	"cmp"
	"slices"
	"time"
)

// MemoryNeed is the memory, in bytes, that the data asks of every member. The zero value means no data, or unknown.
type MemoryNeed struct {
	Least int64 `json:"Least"` // with less, writes are refused
	Ample int64 `json:"Ample"` // with less, boards warn
}

// fit says how well a board holds the data, the best first.
type fit int

const (
	fitAmple fit = iota
	fitTight
	fitNone
)

// fit is the one test of whether a board can hold the data. A board whose memory is unknown is not too small.
func (n MemoryNeed) fit(mib int64) fit {
	switch memory := mib << 20; {
	case memory <= 0, memory >= n.Ample:
		return fitAmple
	case memory >= n.Least:
		return fitTight
	}
	return fitNone
}

// needOf inverts [LoadLimit] and [Capacity].
func needOf(load Load, inUse int64) MemoryNeed {
	const mib = 512
	limit, holds := LoadLimit(mib<<20), Capacity{Memory: mib << 20}
	memoryFor := func(have, most int64) int64 { return have * mib << 10 / most << 10 }
	least := max(memoryFor(load.Keys, limit.Keys), memoryFor(load.Revisions, limit.Revisions),
		memoryFor(load.Leases, limit.Leases))
	full := max(least, memoryFor(load.Keys, holds.Keys()), memoryFor(inUse, holds.Database()))
	// A member reports its load only after that has moved by a 32nd.
	return MemoryNeed{Least: least + least/32, Ample: full * 100 / nearPercent}
}

func (n MemoryNeed) atLeast(o MemoryNeed) MemoryNeed {
	return MemoryNeed{max(n.Least, o.Least), max(n.Ample, o.Ample)}
}

// peakPeriod spans a nightly job that loads keys and deletes them again.
const peakPeriod = 24 * time.Hour

// PeakNeed is the highest need in the present peakPeriod, and in the one before.
type PeakNeed struct {
	Present MemoryNeed `json:"Present"`
	Before  MemoryNeed `json:"Before"`
	Since   time.Time  `json:"Since"` // when the present period began
}

func (s State) watchNeed(prev State) State {
	if s.Disk.Cluster != prev.Disk.Cluster {
		s.Peak = PeakNeed{}
	}
	if lasts(s.Peak.Since, s.Now, peakPeriod) {
		s.Peak = PeakNeed{Before: s.Peak.Present}
	}
	s.Peak.Present = s.Peak.Present.atLeast(s.presentNeed())
	s.Peak.Since = since(s.Peak.Since, s.Now, s.Peak != PeakNeed{})
	return s
}

func (s State) presentNeed() MemoryNeed { return needOf(s.Etcd.Load, s.Etcd.InUse) }

// peakNeed ranks the boards. Seats would follow the present need back and forth.
func (s State) peakNeed() MemoryNeed {
	return s.presentNeed().atLeast(s.Peak.Present).atLeast(s.Peak.Before)
}

// seatNeed decides whether a board may have a free seat. The peak counts only until the data has halved, because an
// empty seat costs the margin.
func (s State) seatNeed() MemoryNeed {
	n := s.peakNeed()
	n.Least = min(n.Least, 2*s.presentNeed().Least)
	return n
}

// leastRecord is the least number of bytes that a key takes in the database.
const leastRecord = 46

// possibleNeed is seatNeed, or the most that the database's size allows while the member has not yet counted its keys.
func (s State) possibleNeed() MemoryNeed {
	if s.Etcd.Load.Revisions == 0 && s.Self.Memory > 0 {
		return needOf(Load{Keys: s.Etcd.InUse / leastRecord}, s.Etcd.InUse)
	}
	return s.seatNeed()
}

// farLess reports whether a is known to be a smaller class of memory than b. Boards of one model differ by some MiB.
func farLess(a, b int64) bool { return a > 0 && a < b-b/8 }

// memoryOf returns a board's memory in MiB; 0: unknown. A member omits it when its gossip metadata is full.
func memoryOf(p Peer, hosts []MemberHost) int64 {
	if i := slices.IndexFunc(hosts, func(h MemberHost) bool { return h.Member == p.Member }); i >= 0 {
		return cmp.Or(p.MemoryMiB, hosts[i].MemoryMiB)
	}
	return p.MemoryMiB
}

// memberMemory returns the last known memory of a member's board in MiB; 0: unknown.
func memberMemory(s State, member string) int64 {
	return memoryOf(Peer{Member: member, MemoryMiB: lastMetadata(s, member).MemoryMiB}, s.MemberHosts)
}

// lowersCapacity reports whether the cluster would hold less with a member of so many MiB. A voter that is off counts.
func lowersCapacity(s State, mib int64) bool {
	return !slices.ContainsFunc(s.Cluster.Members, func(m Member) bool {
		memory := memberMemory(s, m.ID)
		return !m.Learner && memory > 0 && !farLess(mib, memory)
	})
}

// causesRefusals reports whether a member with so many MiB would make the cluster refuse writes that its voters take.
// Such a board gets no seat, not even as a learner.
func causesRefusals(s State, need MemoryNeed, mib int64) bool {
	return need.fit(mib) == fitNone && lowersCapacity(s, mib)
}

// tooSmall reports whether a standby gets no seat because of its memory. Only members know the data, so the other
// boards go by the members' gossip metadata.
func tooSmall(s State, p Peer) bool {
	if s.Etcd.Proc == ProcRunning {
		return causesRefusals(s, s.seatNeed(), p.MemoryMiB)
	}
	return p.MemoryMiB > 0 && slices.ContainsFunc(s.Peers, func(o Peer) bool {
		return o.TooSmallMiB >= p.MemoryMiB && o.Alive && o.Cluster == ownCluster(s)
	})
}

// largestTooSmall returns the value of Peer.TooSmallMiB. The need itself would change the gossip metadata too often.
func largestTooSmall(s State) (mib int64) {
	for _, p := range s.Peers {
		if Healthy(s) && p.Alive && p.Role == "standby" && p.MemoryMiB > mib && tooSmall(s, p) {
			mib = p.MemoryMiB
		}
	}
	return mib
}
