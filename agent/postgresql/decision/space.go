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
	// Critical is a disk that has kept filling all the same.
	Critical Level = "critical"
)

func (l Level) isFull() bool { return l == Full || l == Critical }

// Refusal is what a primary refuses to keep a disk from filling.
type Refusal int

// The refusals.
const (
	Accept Refusal = iota
	// RefuseWrites leaves reads alone. But a client can override it, and some drivers do with every transaction.
	RefuseWrites
	// RefuseConnections admits only the replicas and the role for repairs.
	RefuseConnections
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

// Spare is how much a dump may take without making the primary refuse writes.
func (d Disk) Spare() int64 { return max((d.Free-d.Floor())/2, 0) }

// ReserveSize is the size of the reserve.
func (d Disk) ReserveSize() int64 { return d.Floor() / 2 }

func (d Disk) keptWAL() int64 { return min(max(d.Size/16, 128<<20), 1<<30) }

// LevelAfter returns the disk's level. A full disk has to gain some room first, or the primary would keep switching.
func (d Disk) LevelAfter(before Level) Level {
	switch {
	case d.Free < d.Floor()/2, before == Critical && d.Free < d.Floor():
		return Critical
	case d.Free < d.Floor(), before.isFull() && d.Free < d.Floor()*5/4:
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
	p.plan.Refusal = p.refusal()
}

// refusal keeps writes from filling a disk.
func (p *pass) refusal() Refusal {
	if p.Server == nil || p.Server.Replica {
		return Accept
	}
	own, replicas := p.memory.space, p.replicaLevels()
	switch {
	// If this board has room, something else is filling the replica's disk, and that must not stop reads too.
	case own == Critical, own != Enough && slices.Contains(replicas, Critical):
		return RefuseConnections
	case own == Full, slices.ContainsFunc(replicas, Level.isFull):
		return RefuseWrites
	case p.Server.Refusing && (p.Fleet == nil || !p.Fleet.Informed):
		return RefuseWrites
	}
	return Accept
}

// replicaLevels leaves out a replica that does not stream. Writes do not reach it, and neither would the repair, so it
// could stop them for good.
func (f Facts) replicaLevels() (levels []Level) {
	if f.Fleet == nil {
		return nil
	}
	for _, r := range f.Server.Replicas {
		b, _ := f.Fleet.boardOf(r.Member)
		levels = append(levels, b.current().Space)
	}
	return levels
}
