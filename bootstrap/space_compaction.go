package bootstrap

import (
	"slices"
	"time"
)

const (
	// earliestPercent of a bound stays free of early compactions, however fast the writes are.
	earliestPercent = 50
	// compactionDelay is how long a report of growth takes to become a compaction.
	compactionDelay = time.Second
	// recentHistory is the history that a quiet watch needs to resume after a reconnection. It learns the revision from
	// progress notifications, and one can take two intervals of 5 s.
	recentHistory = 15 * time.Second
	// burstWindow is the time within which writes must use up the remaining room to count as a burst.
	burstWindow = 3 * time.Second
	// agedHistory is the age at which history is compacted, whatever its size, while the boards warn. Keys that the
	// owner deletes on that warning take room until then.
	agedHistory = 5 * time.Minute
)

// Waypoint is a revision, with the time and the value of Upkeep.Grown at which it was current.
type Waypoint struct {
	Revision int64     `json:"Revision"`
	Grown    int64     `json:"Grown"`
	At       time.Time `json:"At"`
}

// waypoints adds a waypoint whenever the data has grown by a step of its room, or agedHistory has passed.
func waypoints(s, prev State) (grown int64, points []Waypoint) {
	d := s.Space.Database
	if d.Quota == 0 {
		return 0, nil
	}
	var limit Load
	if s.Etcd.Load != prev.Etcd.Load && prev.Etcd.Load.Revisions > 0 { // the first count after a start is no growth
		limit = LoadLimit(CapacityOf(s).Memory)
	}
	growth := usageOf(d, s.Etcd.Load, limit).growthSince(usageOf(prev.Space.Database, prev.Etcd.Load, limit))
	grown, points = s.Upkeep.Grown+growth, s.Upkeep.Waypoints
	if n := len(points); n > 0 {
		last := points[n-1]
		if d.Revision <= last.Revision || grown-last.Grown < d.Quota/usageSteps && !lasts(last.At, s.Now, agedHistory) {
			return grown, points
		}
	}
	return grown, append(slices.Clone(points[max(0, len(points)-usageSteps+1):]), Waypoint{d.Revision, grown, s.Now})
}

// compactable returns the revision to compact to under pressure, or 0. The compaction begins so that it ends at
// TightPercent, if the writes go on and it lasts as long as the last one.
//
// The history that is kept is as large as the room left below clearAlarmPercent: a fifth of the bound at TightPercent,
// and nothing in the end. A fixed time would keep all of a burst, and needlessly little of slow writes. Recent history
// is spared, except in a burst, whose writers would have to wait for it to age.
func compactable(s State) (revision int64) {
	d, counts, took := s.Space, usageByCounts(s), s.Maintenance.CompactionTook
	taken, roomy := max(d.InUse, counts), d.Quota*clearAlarmPercent/100
	if (counts >= roomy || d.InUse >= d.Quota && d.Quota > 0) && d.Revision > s.Maintenance.Compacted {
		// No waypoint may follow: the writers wait, and neither a deletion nor a write into freed pages is growth.
		return d.Revision
	}
	expected := taken + grownWithin(s, compactionDelay+took)
	tight, keep := taken*100 >= d.Quota*earliestPercent && expected*100 >= d.Quota*TightPercent, roomy-taken
	burst := grownWithin(s, burstWindow+took) >= keep
	for _, w := range s.Upkeep.Waypoints {
		surplus := tight && s.Upkeep.Grown-w.Grown >= keep && (burst || lasts(w.At, s.Now, recentHistory))
		aged := d.nearsQuota() && lasts(w.At, s.Now, agedHistory)
		if w.Revision > s.Maintenance.Compacted && (surplus || aged) {
			revision = w.Revision
		}
	}
	return revision
}

// grownWithin returns an upper bound of the growth in the last period, as far as the waypoints reach back.
func grownWithin(s State, period time.Duration) (grown int64) {
	for _, w := range slices.Backward(s.Upkeep.Waypoints) {
		if grown = s.Upkeep.Grown - w.Grown; lasts(w.At, s.Now, period) {
			break
		}
	}
	return grown
}
