package decision

import "slices"

// Disk describes the file system of the data directory, in bytes.
type Disk struct {
	Size int64
	Free int64
	// Reserved is true if the service holds its reserve, a file that it deletes when the disk is full anyway.
	Reserved bool
}

// Level says how full a disk is.
type Level string

// The levels.
const (
	Enough Level = ""
	Low    Level = "low"  // the owner is warned
	Full   Level = "full" // the primary refuses ordinary writes
)

// ReserveChange is what happens to the reserve.
type ReserveChange int

// The changes.
const (
	LeaveReserve ReserveChange = iota
	TakeReserve
	ReleaseReserve
)

// Floor is the free space that ordinary writes must leave for etcd, the system and repairs.
func (d Disk) Floor() int64 { return min(max(d.Size/16, 256<<20), 1<<30) }

// ReserveSize is the size of the reserve.
func (d Disk) ReserveSize() int64 { return d.Floor() / 2 }

func (d Disk) keptWAL() int64 { return min(max(d.Size/16, 128<<20), 1<<30) }

// LevelAfter returns the disk's level. A full disk has to gain some room first, or the primary would keep switching.
func (d Disk) LevelAfter(before Level) Level {
	switch {
	case d.Free < d.Floor(), before == Full && d.Free < d.Floor()*5/4:
		return Full
	case d.Free < 2*d.Floor():
		return Low
	}
	return Enough
}

func (p *pass) tendSpace() {
	p.memory.space = p.Disk.LevelAfter(p.memory.space)
	switch d := p.Disk; {
	case d.Reserved && d.Free < d.Floor()/4:
		p.plan.Reserve = ReleaseReserve
	case !d.Reserved && d.Free > 2*d.Floor()+d.ReserveSize():
		p.plan.Reserve = TakeReserve
	}
	// The running database is a sound copy of everything but the commits that the fleet has given up.
	if p.memory.space != Enough && p.Diverged != "" && p.Server != nil && p.plan.Move == NoMove {
		p.plan.Move = DiscardDiverged
	}
	p.plan.Refuse = p.mustRefuse()
}

// mustRefuse reports whether writes would fill a disk. A replica that does not stream is left out: writes do not reach
// it, and neither would the repair, so it could stop them for good.
func (p *pass) mustRefuse() bool {
	if p.Server == nil || p.Server.Replica {
		return false
	}
	if p.memory.space == Full {
		return true
	}
	if p.Fleet == nil || !p.Fleet.Informed {
		return p.Server.Refusing
	}
	return slices.ContainsFunc(p.Server.Replicas, func(r Replica) bool {
		b, _ := p.Fleet.boardOf(r.Member)
		return b.current().Space == Full
	})
}
