package bootstrap

import (
	"fmt"
	"slices"
	"strings"

	"muster/internal/plain"
)

// Margin is the cluster's remaining fault tolerance. The zero value means unknown.
type Margin struct {
	Voters  int      // the number of voters; 0: no member list is known
	Spare   int      // how many voters may still fail; below 0: how many a quorum lacks
	Down    []string // names of the voters that are down
	Wiped   []string // those of Down whose boards are on without their data
	Unsure  []string // names of the voters whose state is unknown; Spare counts them as down
	Stopped string   // why writes fail for a reason other than too few voters; else ""
	// CriticalZones are those whose loss would stop writes, as [ZoneName] names them; nil: no zones, or unknown.
	CriticalZones []string

	stop Cause // the cause behind Stopped
	// quorumUnseen says that the voters which this board does not see could be a quorum. They may be off, or work
	// elsewhere.
	quorumUnseen bool
}

// stoppedBy records that writes fail for CauseAlarm or CauseLeader.
func (m *Margin) stoppedBy(c Cause) {
	m.stop, m.Stopped = c, "the online voters have no leader"
	if c == CauseAlarm {
		m.Stopped = "the cluster refuses all writes"
	}
}

// MayFail returns how many more voters may fail before writes stop.
func (m Margin) MayFail() (n int, known bool) {
	switch {
	case m.Voters == 0 || m.Stopped == "" && m.Spare < 0 && m.Spare+len(m.Unsure) >= 0:
		return 0, false
	case m.Stopped != "":
		return 0, true
	}
	return max(m.Spare, 0), true
}

// Halted reports whether the cluster is known to take no writes from this board.
func (m Margin) Halted() bool {
	_, known := m.MayFail()
	return known && (m.Stopped != "" || m.Spare < 0)
}

// QuorumAnswers reports whether a quorum of this board's cluster has answered a read recently.
func QuorumAnswers(s State) bool {
	return s.Cluster.known(s.Now) && (s.Plan == nil || s.Cluster.ID == clusterID(s.Plan))
}

// TakesWrites reports whether the cluster accepts writes now. A yes is known only if a quorum has answered recently.
func TakesWrites(s State) (yes, known bool) {
	stopped := Assess(s, RollCall{}).Margin.Halted()
	return !stopped, stopped || s.Cluster.known(s.Now) && s.Cluster.AsOf.After(s.Leaderless)
}

// String returns the short text that every output uses for the margin.
func (m Margin) String() string {
	switch _, known := m.MayFail(); {
	case m.Voters == 0:
		return "fault tolerance unknown"
	case !known:
		return "fault tolerance unknown: cannot determine the state of etcd on " + someOf(m.Unsure)
	case m.Stopped != "":
		return "writes have stopped" + m.where() + ": " + m.Stopped
	case m.Spare < 0:
		return "writes have stopped" + m.where() + ": " + m.needs()
	case m.Voters == 1:
		return "cannot tolerate the loss of its only voter"
	case m.Spare == 0:
		return "cannot tolerate the loss of another voter"
	}
	return "tolerates the loss of " + plain.Count(m.Spare, "voter") + m.zoneClause()
}

// where limits a statement about stopped writes to this board, unless it is known to hold for all.
func (m Margin) where() string {
	if m.quorumUnseen {
		return onThisBoard
	}
	return ""
}

// needs says how many of which voters must return.
func (m Margin) needs() string {
	off := m.mayReturn()
	switch {
	case len(off) < -m.Spare:
		return "the data was lost on " + someOf(m.Wiped)
	case len(off) == -m.Spare:
		return someOf(off) + " must come back"
	}
	if m.Spare == -1 {
		return strings.Join(off, " or ") + " must come back"
	}
	return fmt.Sprintf("%d of these voters must come back: %s", -m.Spare, strings.Join(off, ", "))
}

// mayReturn names the voters that do not work now and still have their data.
func (m Margin) mayReturn() []string {
	off := slices.DeleteFunc(slices.Concat(m.Down, m.Unsure),
		func(name string) bool { return slices.Contains(m.Wiped, name) })
	slices.Sort(off)
	return off
}
