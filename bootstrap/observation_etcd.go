package bootstrap

import "time"

// ProcState is the state of the etcd child.
type ProcState int

// The states of the etcd child. ProcStarting includes waiting at the start
// barrier; ProcBackoff has crashed and is not to be started before RetryAt.
const (
	ProcUnknown ProcState = iota
	ProcStopped
	ProcStarting
	ProcRunning
	ProcBackoff
)

// Quorum is what this board's etcd says of its leader.
type Quorum int

// Whether a leader is known.
const (
	QuorumUnknown Quorum = iota
	QuorumHeld
	QuorumLost
)

// Keys says whether a user ever wrote to a cluster: its revision, read from a
// quorum, is 1 as long as nobody did.
type Keys int

// What is known of a cluster's keys.
const (
	KeysUnknown Keys = iota
	KeysNone
	KeysSome
)

// Fault is what the last end of the etcd child tells of the board. It stays
// until a child is ready.
type Fault int

// The faults. FaultNone includes those that pass by themselves.
const (
	FaultNone       Fault = iota
	FaultRemoved          // the server stopped by itself: the quorum removed its member
	FaultDamaged          // the log or the database cannot be used
	FaultDiverged         // the data differs from the peers'
	FaultFull             // no space left on the disk
	FaultReadOnly         // the file system cannot be written
	FaultPort             // another process listens where etcd should
	FaultIO               // the disk answers with errors
	FaultConflict         // the others' log lacks entries that were committed here
	FaultDowngrade        // the log says that the cluster has a newer minor version than this etcd
	FaultUnverified       // it met a leader whose history is not known to have the entries that were committed here
)

// Progress is what the leader's raft knows of one member, itself included.
type Progress struct {
	Member string `json:"member"`
	// Active: it has answered the leader within the last two election timeouts
	// (at least 2 s) or so. A member that was just added counts as active until
	// it has been silent that long, as for raft itself.
	Active bool `json:"active,omitempty"`
	// Learner: it does not vote.
	Learner bool `json:"learner,omitempty"`
	// InSync: its log reached nine tenths of the leader's within the same time,
	// which is what etcd asks of a learner to be promoted.
	InSync bool `json:"in_sync,omitempty"`
	// Snapshot: it lags so far that the leader sends it the whole database.
	Snapshot bool `json:"snapshot,omitempty"`
	// Match is the last entry of the log that it is known to have. It is kept up
	// to date, about once a second, only for members that are not in sync.
	Match uint64 `json:"match,omitempty"`
}

// Etcd is the child process on this board.
type Etcd struct {
	Proc      ProcState  `json:"Proc"`
	Quorum    Quorum     `json:"Quorum"`
	Leader    bool       `json:"Leader"` // this board's member leads
	LedBy     string     `json:"LedBy"`  // the member that it follows, or its own if it leads; "" not known
	Learner   bool       `json:"Learner"`
	PeerURL   string     `json:"PeerURL"`  // where the present child listens for its peers
	Progress  []Progress `json:"Progress"` // of all members, if this board's member leads; nil: not known
	Alarms    Alarms     `json:"Alarms"`   // that this board's member tells of
	AlarmOf   string     `json:"AlarmOf"`  // the member for which the graver one was raised; "" not known
	ShutOut   bool       `json:"ShutOut"`  // its access control lets this board's agent change nothing
	Fault     Fault      `json:"Fault"`
	Crashes   int        `json:"Crashes"` // ends without an order, since it last served for a minute
	LastWords string     `json:"LastWords"`
	Ended     time.Time  `json:"Ended"` // when the last child ended; zero: none has
	RetryAt   time.Time  `json:"RetryAt"`
}

// Cluster is the member list from a linearizable read.
type Cluster struct {
	AsOf    time.Time `json:"AsOf"` // zero: never read
	ID      string    `json:"ID"`
	Members []Member  `json:"Members"`
	Keys    Keys      `json:"Keys"`   // as of a linearizable read
	Fenced  bool      `json:"Fenced"` // writes were refused before Keys was read
}

// Member is one row of it.
type Member struct {
	ID      string `json:"ID"`   // hex
	Name    string `json:"Name"` // a founder's from the beginning, else "" until it has started
	PeerURL string `json:"PeerURL"`
	Learner bool   `json:"Learner"`
	Started bool   `json:"Started"` // it was ready at least once
}

// known reports whether the quorum answered a short time ago.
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

// maxListAge is how old a linearizable read may be to count as what the quorum
// says now. Standbys read every few seconds.
const maxListAge = 15 * time.Second

// Alarms are etcd's, raised for the whole cluster: as long as one stands, writes are
// refused.
type Alarms int

// The alarms, as bits. AlarmSpace is not the fence of row two-clusters.
const (
	AlarmSpace   Alarms = 1 << iota // a member has no room: its database reached the quota
	AlarmCorrupt                    // members hold different data
)
