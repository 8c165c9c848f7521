package bootstrap

import (
	"slices"

	"muster/bootstrap/founding"
)

// Record is what a board keeps on its disk of its own life: how far that has come, and what was begun. Its steps are
// pure, and return the next record; whoever takes one writes it to the disk first.
type Record struct {
	// Life is drawn with a data directory: the same board with a new disk has another one.
	Life string `json:"life"`
	// Seq rises with each start of the agent, each change of address and each life.
	Seq uint64 `json:"seq"`
	Past
	// Pace is the fleet's, as this board last went by it; 0: the plan's.
	Pace Pace `json:"heartbeat_ms,omitempty"`
	// Yielded are the clusters whose plans are never taken again.
	Yielded []string `json:"yielded,omitempty"`
}

// Noted keeps what a board must not forget of what it sees on its disk: that a member of this life was started, and
// that its data may not be what the others hold. A log that is seen proves that there was a member, whether or not etcd
// runs now: it may have voted. What was begun with a first start has then ended. A log that has no readable signature
// proves that only where this board had begun a first start: else somebody put it there, and the board stays free to
// found or join once it is moved away.
func (r Record) Noted(s State, d Disk) Record {
	if s.Self.Life == r.Life && r.Intent.Do != IntentSetAside {
		r.Origin = r.noted(s)
	}
	logged := d.State == DiskMember || d.State == DiskDamaged && !d.Unlogged
	first := r.Intent.Do == IntentFound || r.Intent.Do == IntentJoin
	if !logged || d.Signature == MatchOther || r.Intent.Do == IntentSetAside ||
		d.Signature == MatchUnknown && !first && !r.Born {
		return r
	}
	r.Born, r.Doubted = true, r.Doubted || Differs(s)
	if first {
		r.Intent = Intent{}
	}
	return r
}

// Begins is what a board writes down before it carries out an action that a power cut must not leave unnamed: a first
// start, or the setting aside of data. It is the zero Intent for any other action.
func Begins(a Action) Intent {
	switch {
	case a.Do == SetAside:
		return Intent{Do: IntentSetAside}
	case a.Do == Start && a.Plan != nil:
		return Intent{Do: IntentFound, Plan: a.Plan.Digest()}
	case a.Do == Start && a.Target != "":
		return Intent{Do: IntentJoin, Member: a.Target}
	}
	return Intent{}
}

// Confirmed notes that a list of the quorum, read after member was updated, has it at this board's peer URL.
func (r Record) Confirmed(list []Member, member, peerURL string) Record {
	if m := listed(list, member); m != nil && m.PeerURL == peerURL {
		r.Readdressed = false
	}
	return r
}

// Forgoes notes that the plan of a cluster is never taken again.
func (r Record) Forgoes(cluster string) Record {
	if cluster != "" && !slices.Contains(r.Yielded, cluster) {
		r.Yielded = append(slices.Clip(r.Yielded), cluster)
	}
	return r
}

// Replaced is the cluster whose plan gives way to another one, or "". In a recovery it is the one whose data goes on,
// even if this board knows no plan of it; else that of the known plan.
func Replaced(by, known *founding.Plan, recovery bool) string {
	switch {
	case by == nil:
		return ""
	case recovery && len(by.Former) > 0:
		return by.Former[len(by.Former)-1]
	case known == nil || known.Equal(*by):
		return ""
	}
	return clusterID(known)
}

// GaveUp reports whether the cluster of a plan was given up by this board. The plan of an earlier generation than the
// present one is heard of all the same: the owner may have made the later one by mistake, and give that up.
func (r Record) GaveUp(p, present *founding.Plan) bool {
	id := clusterID(p)
	return slices.Contains(r.Yielded, id) && (present == nil || !slices.Contains(present.Former, id))
}

// Next begins another life, once the data of this one lies in the archive. A board that leaves takes no seat in it.
func (r Record) Next(life string, leaves bool) Record {
	next := Record{Life: life, Seq: r.Seq + 1, Yielded: r.Yielded}
	next.Changes = r.Changes
	if leaves {
		next.Intent.Do = IntentLeft
	}
	return next
}

// Outcome is what comes of setting data aside. A board decides it before it moves anything, and keeps it with the
// intent.
type Outcome struct {
	Life   string // the next one
	Leaves bool   // the board takes no seat in it
	Gone   string // the cluster whose plan is never taken again; "" none
	Remade bool   // the data of a new cluster takes the place of the old
}

// SetAside is the record once the data lies in the archive. Data that was remade has a member from the start.
func (r Record) SetAside(o Outcome) Record {
	next := r.Next(o.Life, o.Leaves).Forgoes(o.Gone)
	next.Born = o.Remade
	return next
}

// Adopts begins a life with data that has a member already, such as that of a cluster made by hand.
func (r Record) Adopts(life string) Record {
	next := r.Next(life, false)
	next.Born = true
	return next
}
