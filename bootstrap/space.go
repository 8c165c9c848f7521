package bootstrap

import (
	"slices"
	"time"
)

// Thresholds, in percent of a member's quota. Only a defragmentation shrinks the file.
const (
	nearQuotaPercent  = 80 // of the file: a loose one is defragmented. Boards warn by nearsQuota
	clearAlarmPercent = 90 // of the file: below it on all members, NOSPACE is cleared
)

const (
	// smallCopy is data that an SD card copies within seconds. A voter that the cluster cannot spare defragments that
	// much while it runs.
	smallCopy = 32 << 20
	// tinyCopy is data that is copied in about the time that a change of leader costs.
	tinyCopy = 4 << 20
	// reclaimable is how many free bytes are worth a defragmentation far below the quota.
	reclaimable = 256 << 20
	// diskSpare stays free beside the copy, because etcd exits if it cannot extend its log.
	diskSpare = 32 << 20

	// lowAfter keeps the warning quiet about history that is compacted, and a file that is defragmented at once.
	lowAfter = 10 * time.Second
	// fragmentedAfter is how long a file with much data must be fragmented before its member restarts to defragment it.
	fragmentedAfter = time.Minute
	// handOverLimit is how long a leader tries to hand over before it defragments all the same.
	handOverLimit = 3 * time.Second
	// defragmentLimit is how long a defragmentation excuses a member's silence: 2 GiB at under 1 MB/s.
	defragmentLimit = time.Hour
)

// Database is one member's database. The zero value means unknown.
type Database struct {
	Member string `json:"Member"`
	Size   int64  `json:"Size"` // of the file, in bytes
	// InUse excludes free pages. It lags a few commits behind a compaction, so under NOSPACE it may stay too high.
	InUse    int64 `json:"InUse"`
	Quota    int64 `json:"Quota"`
	Revision int64 `json:"Revision"`
}

// reaches reports whether the file has reached a percentage of the quota.
func (d Database) reaches(percent int64) bool { return d.Quota > 0 && d.Size*100 >= d.Quota*percent }

// fragmented reports whether the file nears the quota although a quarter of it is free.
func (d Database) fragmented() bool { return d.reaches(nearQuotaPercent) && d.InUse*4 <= d.Size*3 }

// Sizable reports whether the file is large enough for the disk's free space and the revision to matter.
func (d Database) Sizable() bool { return d.reaches(50) || d.Size >= reclaimable }

// LocalSpace is what the etcd child reports of its own database.
type LocalSpace struct {
	Database
	DiskFree      int64 `json:"DiskFree"` // bytes; 0: unknown
	Defragmenting bool  `json:"Defragmenting"`
	// Headroom is how far the file may exceed the quota before etcd raises NOSPACE.
	Headroom int64 `json:"Headroom,omitempty"`
	// DefragmentAtStart says that the member has refused to defragment while it runs. Its file has another system's page
	// size, which only a defragmentation at the start keeps.
	DefragmentAtStart bool `json:"DefragmentAtStart,omitempty"`
}

// hasHeadroom reports whether the file is far from the size at which etcd raises NOSPACE, although it may near the
// quota.
func (l LocalSpace) hasHeadroom() bool {
	return l.Headroom > 0 && l.Size*100 < (l.Quota+l.Headroom)*nearQuotaPercent
}

// nearsQuota reports whether the owner should be warned. The free pages of a roomy file stop no write.
func (l LocalSpace) nearsQuota() bool {
	return l.reaches(nearQuotaPercent) && (!l.hasHeadroom() || l.lacksDisk() || l.InUse*100 >= l.Quota*nearQuotaPercent)
}

// lacksDisk reports whether the disk has no room for the copy that a defragmentation makes.
func (l LocalSpace) lacksDisk() bool {
	return l.Sizable() && l.DiskFree > 0 && l.DiskFree < l.InUse+diskSpare
}

// SpaceSigns is what a board's gossip metadata says about space.
type SpaceSigns int

// The signs, as bits.
const (
	SignLow           SpaceSigns = 1 << iota // its database nears the quota
	SignFilled                               // it leads, and found that live data fills the quota
	SignCramped                              // its disk has no room for a defragmentation
	SignDefragmenting                        // its member is busy with a defragmentation
	SignClaim                                // it restarts next, while NOSPACE leaves no restart lock
	signHeadroom                             // its file is sizable, but has headroom left
)

// Upkeep is what Fold remembers about space.
type Upkeep struct {
	// Grown is the sum of all increases of the room that the data takes. It measures history, whose size etcd does not
	// report.
	Grown int64 `json:"Grown"`
	// Revisions that history may be compacted to, the oldest first.
	Waypoints []Waypoint `json:"Waypoints"`

	Low           time.Time `json:"Low"`           // since when the database has been near its quota
	Loose         time.Time `json:"Loose"`         // since when the file has been worth a restart
	Due           time.Time `json:"Due"`           // since when etcd has been waiting for that restart
	Owed          bool      `json:"Owed"`          // etcd was stopped for it, so the next start defragments
	Restarted     time.Time `json:"Restarted"`     // when such a start was last made
	Defragmenting time.Time `json:"Defragmenting"` // since when the local member has been busy with it

	// On the leader, by member ID: since when the voter's database report has been missing.
	Unreported map[string]time.Time `json:"Unsurveyed"`
	// On the leader: live data was found to fill the quota, and NOSPACE has stood since.
	Filled bool `json:"Filled"`
	// On the leader: since when it has tried to hand over before its own defragmentation.
	HandOver time.Time `json:"HandOver,omitzero"`
	// When the local member last lost its leadership. Another agent may have made room since.
	Deposed time.Time `json:"Deposed,omitzero"`
}

// watchSpace updates Upkeep. It runs after watchMembers, because a defragmentation stops the timers that would kill a
// member or take its seat.
func (s State) watchSpace(prev State) State {
	u := &s.Upkeep
	u.Grown, u.Waypoints = waypoints(s, prev)
	u.Low = since(u.Low, s.Now, s.Space.nearsQuota())
	u.Defragmenting = since(u.Defragmenting, s.Now, s.Space.Defragmenting)
	delay, rest := restartPeriods(s)
	u.Loose = since(u.Loose, s.Now, worthRestart(s, rest))
	u.Due = since(u.Due, s.Now, lasts(u.Loose, s.Now, delay) && !tooFewVotersLeft(s))
	if prev.Etcd.Leader && !s.Etcd.Leader {
		u.Deposed = s.Now
	}
	if s.Maintenance.DatabaseReports.AsOf.Before(u.Deposed) {
		s.Maintenance.DatabaseReports = DatabaseReports{}
	}
	u.Unreported = unreported(s)
	// All members hold the same data, so one small file shows that enough keys were deleted.
	shrunk := slices.ContainsFunc(s.Maintenance.DatabaseReports.Databases, func(d Database) bool {
		return d.Size > 0 && !d.reaches(clearAlarmPercent)
	})
	u.Filled = s.Etcd.Leader && s.Etcd.Alarms&AlarmSpace != 0 && (u.Filled && !shrunk || liveDataFills(s))
	if !s.Etcd.Leader || !s.Space.reaches(TightPercent) {
		u.HandOver = time.Time{}
	}

	if defragmenting(s) {
		s.Unanswered = time.Time{}
	}
	for _, p := range peersWithSign(s, SignDefragmenting) {
		delete(s.Silent, p.Member) // watchMembers has just made the map
		if s.Learning.Member == p.Member && p.Member != "" {
			s.Learning.Since = s.Now
		}
	}
	return s
}

// note records a decision about to be carried out.
func (u Upkeep) note(a Action, now time.Time) Upkeep {
	switch {
	case a.Do == RestartEtcd && !u.Due.IsZero():
		u.Owed = true
	case a.Do == Start && u.Owed:
		// One attempt only, because a defragmentation that fails also fails the start.
		u.Owed, u.Restarted = false, now
	case a.Do == Transfer && (a.Row == SpaceLoose || a.Row == SpaceFull):
		u.HandOver = since(u.HandOver, now, true)
	}
	return u
}

// restartPeriods returns how long a file must be loose before its member restarts, and the least time between two such
// restarts near the quota. Little data wears the card little. Its restart only waits until the watches have passed the
// compaction that made the file loose.
func restartPeriods(s State) (delay, rest time.Duration) {
	if s.Space.DefragmentAtStart { // it was due when the member refused it
		return 0, time.Minute
	}
	if s.Space.InUse <= smallCopy && s.Cluster.voters() >= minVoters {
		return recentHistory, 5 * time.Minute
	}
	return fragmentedAfter, time.Hour
}

// worthRestart reports whether this voter should restart to defragment, which moves its clients and leadership first.
// Each rewrite wears the card, so far below the quota it happens at most once a day.
func worthRestart(s State, rest time.Duration) bool {
	d := s.Space
	if !Healthy(s) || s.Etcd.Alarms&^AlarmSpace != 0 || d.lacksDisk() {
		return false
	}
	rested := func(rest time.Duration) bool {
		return s.Upkeep.Restarted.IsZero() || lasts(s.Upkeep.Restarted, s.Now, rest)
	}
	if d.DefragmentAtStart { // the leader or the owner has asked for it
		return rested(rest)
	}
	if s.Want.SpaceByOrder || s.Etcd.Alarms != 0 {
		return false
	}
	// A single voter's restart stops the cluster, which free disk space alone does not justify.
	wasteful := d.Size-d.InUse >= max(d.InUse, reclaimable) && s.Cluster.voters() > 1
	return d.fragmented() && rested(rest) || wasteful && rested(24*time.Hour)
}

// tooFewVotersLeft reports whether gossip lacks the boards of so many voters that one more would cost the quorum.
func tooFewVotersLeft(s State) bool {
	gone := 0
	for _, m := range s.Cluster.Members {
		if p := memberPeer(s, m.ID); !m.Learner && m.ID != s.Disk.Member && (p == nil || !p.Alive) {
			gone++
		}
	}
	voters := s.Cluster.voters()
	return gone > 0 && voters-gone-1 <= voters/2
}

// restartsDespiteAbsence reports whether a pending restart goes ahead while a voter is off. Only a defragmentation
// does, because its file would meanwhile reach the quota.
func restartsDespiteAbsence(s State) bool {
	return s.Restart.Etcd && s.OffTrust.IsZero() && !s.Upkeep.Due.IsZero() && !tooFewVotersLeft(s)
}

// defragmenting reports whether a defragmentation explains why the local member does not answer.
func defragmenting(s State) bool {
	return !s.Upkeep.Defragmenting.IsZero() && !lasts(s.Upkeep.Defragmenting, s.Now, defragmentLimit)
}

// spaceSigns returns the signs for this board's gossip metadata.
func spaceSigns(s State) (signs SpaceSigns) {
	show := func(sign SpaceSigns, so bool) {
		if so {
			signs |= sign
		}
	}
	show(SignLow, lasts(s.Upkeep.Low, s.Now, lowAfter))
	show(SignFilled, s.Upkeep.Filled)
	show(SignCramped, s.Space.lacksDisk())
	show(SignDefragmenting, defragmenting(s))
	show(SignClaim, !s.Claimed.IsZero())
	show(signHeadroom, s.Space.Sizable() && s.Space.hasHeadroom())
	return signs
}

// peersWithSign returns the online boards of this cluster that publish the given flag.
func peersWithSign(s State, sign SpaceSigns) (boards []Peer) {
	for _, p := range s.Peers {
		if p.Space&sign != 0 && p.Alive && p.Cluster != "" && p.Cluster == ownCluster(s) {
			boards = append(boards, p)
		}
	}
	return boards
}
