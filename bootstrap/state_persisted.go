package bootstrap

import (
	"slices"

	"muster/bootstrap/founding"
)

// Record is a board's persistent state in one life. Its methods are pure and return the next record, which the caller
// must persist before acting on it.
type Record struct {
	// Life is the incarnation. It is created with the data directory, so a board with a new disk has a new one.
	Life string `json:"life"`
	// Seq rises with each start of the agent, each change of address and each life.
	Seq uint64 `json:"seq"`
	Past
	// RaftTiming is the fleet's raft timing as this board last knew it; 0: the plan's.
	RaftTiming RaftTiming `json:"heartbeat_ms,omitempty"`
	// Yielded are the clusters whose plans are never accepted again.
	Yielded []string `json:"yielded,omitempty"`
}

// Noted records what the disk proves: that a member was started in this life, and that its data may differ from the
// others'. An existing log proves a member, which may have voted, whether or not etcd runs now. It also completes the
// intent of a first start. A log without a readable ownership marker counts only if this board began a first start.
// Otherwise a person put it there, and the board may still found or join once it is moved away.
func (r Record) Noted(s State, d Disk) Record {
	if s.Self.Life == r.Life && r.Intent.Do != IntentArchive {
		r.Origin, r.Contested = r.noted(s), contests(s, r.Contested)
	}
	logged := d.State == DiskMember || d.State == DiskDamaged && !d.Unlogged
	first := r.Intent.Do == IntentFound || r.Intent.Do == IntentJoin
	if !logged || d.Signature == MatchOther || r.Intent.Do == IntentArchive ||
		d.Signature == MatchUnknown && !first && !r.Born {
		return r
	}
	r.Born, r.Doubted = true, r.Doubted || Differs(s)
	if first {
		r.Intent = Intent{}
	}
	return r
}

// Begins returns the intent to persist before an action that must be resumed after a power cut: a first start, or
// archiving. It returns the zero Intent for other actions.
func Begins(a Action) Intent {
	switch {
	case a.Do == ArchiveData:
		return Intent{Do: IntentArchive}
	case a.Do == Start && a.Plan != nil:
		return Intent{Do: IntentFound, Plan: a.Plan.Digest()}
	case a.Do == Start && a.Target != "":
		return Intent{Do: IntentJoin, Member: a.Target}
	}
	return Intent{}
}

// Confirmed clears Readdressed if list, read from the quorum after the member update, shows the member at peerURL.
func (r Record) Confirmed(list []Member, member, peerURL string) Record {
	if m := findMember(list, member); m != nil && m.PeerURL == peerURL {
		r.Readdressed = false
	}
	return r
}

// Forgoes records that a cluster's plan is never accepted again.
func (r Record) Forgoes(cluster string) Record {
	if cluster != "" && !slices.Contains(r.Yielded, cluster) {
		r.Yielded = append(slices.Clip(r.Yielded), cluster)
	}
	return r
}

// Replaced returns the cluster that the plan by replaces, or "". In a recovery that is the cluster whose data is
// carried over, even if this board knows no plan for it. Otherwise it is the cluster of the known plan.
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

// GaveUp reports whether this board has given up the cluster of plan p. It is false for an earlier generation of the
// present plan: the owner may have created the later one by mistake, and give that up instead.
func (r Record) GaveUp(p, present *founding.Plan) bool {
	id := clusterID(p)
	return slices.Contains(r.Yielded, id) && (present == nil || !slices.Contains(present.Former, id))
}

// BeginLife begins a new life after the present life's data was archived. If leaves is set, the board takes no seat in
// it.
func (r Record) BeginLife(life string, leaves bool) Record {
	next := Record{Life: life, Seq: r.Seq + 1, Yielded: r.Yielded}
	next.Changes, next.Contested = r.Changes, r.Contested
	if leaves {
		next.Intent.Do = IntentLeft
	}
	return next
}

// Outcome is the result of archiving. A board decides it before it moves anything, and persists it with the intent.
type Outcome struct {
	Life   string // the next life
	Leaves bool   // the board takes no seat in that life
	Gone   string // the cluster whose plan is never accepted again; "": none
	Remade bool   // the data of a new cluster replaces the old data
}

// AfterArchiving returns the record after archiving. Remade data already holds a member.
func (r Record) AfterArchiving(o Outcome) Record {
	next := r.BeginLife(o.Life, o.Leaves).Forgoes(o.Gone)
	next.Born = o.Remade
	return next
}

// Adopts begins a life with data that already holds a member, such as that of a cluster set up by hand.
func (r Record) Adopts(life string) Record {
	next := r.BeginLife(life, false)
	next.Born = true
	return next
}
