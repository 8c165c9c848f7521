package bootstrap

import "time"

// ProcState is the state of the etcd child.
type ProcState int

// The states of the etcd child. ProcStarting includes waiting at the start barrier. ProcBackoff means that etcd has
// crashed and is not restarted before RetryAt.
const (
	ProcUnknown ProcState = iota
	ProcStopped
	ProcStarting
	ProcRunning
	ProcBackoff
)

// Quorum says whether the local etcd has a leader.
type Quorum int

// The values of Quorum.
const (
	QuorumUnknown Quorum = iota
	QuorumHeld
	QuorumLost
)

// Keys says whether a client ever wrote to a cluster. The revision, read from a quorum, is 1 until the first write.
type Keys int

// The values of Keys.
const (
	KeysUnknown Keys = iota
	KeysNone
	KeysSome
)

// Fault is the cause of etcd's last exit. It is kept until etcd is ready again.
type Fault int

// The faults. FaultNone includes transient causes.
const (
	FaultNone       Fault = iota
	FaultRemoved          // etcd stopped because the quorum removed its member
	FaultDamaged          // the log or the database cannot be used
	FaultDiverged         // the data differs from that of a majority of the voters
	FaultFull             // no space left on the disk
	FaultReadOnly         // the file system cannot be written
	FaultPort             // another process listens on etcd's port
	FaultIO               // the disk returns I/O errors
	FaultConflict         // the others' log lacks entries that were committed here
	FaultDowngrade        // the log says that the cluster has a newer minor version than this etcd
	FaultUnverified       // etcd met a leader that is not known to have the entries committed here
	FaultMemory           // the kernel killed etcd for lack of memory
)

// Progress is the leader's raft progress for one member, which may be the leader itself.
type Progress struct {
	Member string `json:"member"`
	// Active says that the member has answered the leader within about two election timeouts (at least 2 s). As in
	// raft, a newly added member counts as active until it has been silent that long.
	Active bool `json:"active,omitempty"`
	// Learner says that the member does not vote.
	Learner bool `json:"learner,omitempty"`
	// InSync says that its log reached 90% of the leader's within about two election timeouts. etcd promotes a learner
	// only then.
	InSync bool `json:"in_sync,omitempty"`
	// Snapshot says that the member lags so far that the leader is sending it the whole database.
	Snapshot bool `json:"snapshot,omitempty"`
	// Match is the last log index that the member is known to have. It is refreshed, about once a second, only for
	// members that are not in sync.
	Match uint64 `json:"match,omitempty"`
}

// Etcd is the child process on this board.
type Etcd struct {
	Proc     ProcState  `json:"Proc"`
	Quorum   Quorum     `json:"Quorum"`
	Leader   bool       `json:"Leader"` // this board's member leads
	LedBy    string     `json:"LedBy"`  // the leader's member ID; "": unknown
	Learner  bool       `json:"Learner"`
	PeerURL  string     `json:"PeerURL"`  // where the running etcd listens for peers
	Progress []Progress `json:"Progress"` // of all members, on the leader; nil: unknown
	Alarms   Alarms     `json:"Alarms"`   // as the local member reports them
	AlarmOf  string     `json:"AlarmOf"`  // the member that the most severe alarm is about; "": unknown
	ShutOut  bool       `json:"ShutOut"`  // etcd's access control denies this agent all changes
	AccessDuty
	// Congested says that this member leads, and its link cannot bring the next entry to a quorum in time.
	Congested bool      `json:"Congested,omitempty"`
	Fault     Fault     `json:"Fault"`
	Crashes   int       `json:"Crashes"` // unrequested exits since etcd last served for a minute
	LastWords string    `json:"LastWords"`
	Ended     time.Time `json:"Ended"` // when etcd last exited; zero: never
	RetryAt   time.Time `json:"RetryAt"`

	// The owner has enabled etcd's downgrade.
	Downgrading bool `json:"Downgrading,omitempty"`
	// When the kernel last killed etcd for lack of memory; zero: not since the agent started.
	OutOfMemory time.Time `json:"OutOfMemory"`
	// How far the member has come, while it lags.
	CatchUp CatchUp `json:"CatchUp,omitzero"`
	// What the running member holds; zero: unknown.
	Load Load `json:"Load,omitzero"`
	// The database's bytes in use at the last poll. LocalSpace moves in steps of the quota, too coarse for the memory.
	InUse int64 `json:"InUse,omitempty"`
}

// Cluster is the member list from a linearizable read.
type Cluster struct {
	AsOf    time.Time `json:"AsOf"` // zero: never read
	ID      string    `json:"ID"`
	Members []Member  `json:"Members"`
	Keys    Keys      `json:"Keys"`   // as of a linearizable read
	Fenced  bool      `json:"Fenced"` // writes were refused before Keys was read
}

// Member is one entry of the member list.
type Member struct {
	ID      string `json:"ID"`   // hex
	Name    string `json:"Name"` // "" until it has started, except for a founder
	PeerURL string `json:"PeerURL"`
	Learner bool   `json:"Learner"`
	Started bool   `json:"Started"` // it was ready at least once
}

// known reports whether the list was read within maxListAge.
func (c Cluster) known(now time.Time) bool {
	return !c.AsOf.IsZero() && now.Sub(c.AsOf) <= maxListAge && c.ID != "" && len(c.Members) > 0
}

func (c Cluster) lists(member string) bool {
	for _, m := range c.Members {
		if m.ID == member {
			return true
		}
	}
	return false
}

func (c Cluster) voters() int {
	n := 0
	for _, m := range c.Members {
		if !m.Learner {
			n++
		}
	}
	return n
}

// maxListAge is how long a linearizable read counts as current. Standbys read every few seconds.
const maxListAge = 15 * time.Second

// Alarms is a set of etcd alarms. While one is active, the whole cluster refuses writes.
type Alarms int

// The alarms, as bits. The fence of row two-clusters does not count as AlarmSpace.
const (
	AlarmSpace   Alarms = 1 << iota // a member's database has reached its quota
	AlarmCorrupt                    // members hold different data
)
