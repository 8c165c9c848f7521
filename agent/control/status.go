package control

import (
	"slices"
	"time"

	"muster/agent/postgresql/decision"
	"muster/bootstrap"
	"muster/internal/problem"
)

// Status is what `agent status -o json` prints. It describes this board, its fleet and the cluster. An unknown value is
// null, and never an invented zero. Users' programs rely on the JSON keys, so you may add keys, but must not rename or
// remove any.
type Status struct {
	Health  Health      `json:"health"`
	Board   Board       `json:"board"`
	Fleet   *Fleet      `json:"fleet"` // nil if the board has no profile
	Cluster Cluster     `json:"cluster"`
	Margin  Margin      `json:"margin"`
	Outage  *Outage     `json:"outage"`  // nil unless writes have stopped (see Headline)
	Next    []Step      `json:"next"`    // what the fleet will do automatically, soonest first
	Members []Member    `json:"members"` // nil if no linearizable read succeeded
	Boards  []BoardSeen `json:"boards"`  // all boards including this one, sorted by ID
	Backup  *Backup     `json:"backup"`  // nil if no online board has a verified snapshot
	// BackupAge says how old the fleet's newest snapshot and newest external copy are. It is nil if there is no
	// cluster.
	BackupAge *BackupAge `json:"backup_age"`
	// LostWrites has the open reports of committed writes that are missing from the cluster. It is the same on every
	// board.
	LostWrites []LostWrites `json:"lost_writes"`
	Rollout    *Rollout     `json:"rollout"`  // nil if the board has no profile
	Capacity   *Capacity    `json:"capacity"` // nil if no member's memory size is known
	Checks     []Check      `json:"checks,omitempty"`
	Alert      *Alert       `json:"alert,omitempty"` // nil unless alert.ping is set
	// PostgreSQL is nil unless Muster has set that application up.
	PostgreSQL *decision.Summary `json:"postgresql"`
}

// Check counts the boards on which a URL of rollout.checks passes.
type Check struct {
	URL     string `json:"url"` // the URL without its query
	Passing int    `json:"passing"`
	Boards  int    `json:"boards"` // the number of boards that are online
	// Unknown counts those of Boards that have given no result, for example because their gossip metadata is full.
	Unknown int `json:"unknown"`
}

// Margin is the cluster's fault tolerance: how many more voters can fail before writes stop.
type Margin struct {
	Text    string   `json:"text"`
	MayFail *int     `json:"may_fail"` // nil if unknown, and 0 also if writes have already stopped
	Down    []string `json:"down"`     // the names of the voters that are not working
	Stopped bool     `json:"stopped"`  // it is certain that the cluster does not accept writes
	// CriticalZones lists the zones whose loss would stop writes, with the names that [BoardSeen.Zone] uses. It is nil
	// if the profile has no zones, or if this is unknown.
	CriticalZones []string `json:"critical_zones"`
}

// Step is something that the fleet will do automatically.
type Step struct {
	What string     `json:"what"`
	At   *time.Time `json:"at"` // nil if it depends on a condition that What describes
}

// Backup says which boards have verified snapshots of the cluster's data.
type Backup struct {
	Revision int64    `json:"revision"` // the revision of the newest snapshot
	Boards   []string `json:"boards"`   // the names of the boards that have one
}

// Board describes the board that reports the status: its identity, its address, its state and the reason for that
// state. The states are the rows of the decision table in docs/dev/design.md. Life is the board's incarnation, a random
// ID that changes whenever it starts over without data.
type Board struct {
	ID      string  `json:"id"`
	Name    string  `json:"name"`
	Address *string `json:"address"`
	Life    string  `json:"life"`
	Role    string  `json:"role"` // voter, learner, standby or none
	State   string  `json:"state"`
	Why     string  `json:"why"`
	problem.Advice
	WaitsFor []string  `json:"waits_for"`
	Since    time.Time `json:"since"`
	Holding  bool      `json:"holding"`            // the board is blocked, and waits for the operator
	Warnings []string  `json:"warnings,omitempty"` // the text of each of the board's warnings
	// WarningIDs has the IDs of the same warnings in the same order, for use by programs.
	WarningIDs []string `json:"warning_ids,omitempty"`
	// WarningDetails has the same warnings with their structured fields.
	WarningDetails []problem.Problem `json:"warning_details,omitempty"`
	// Page is the URL of the board's dashboard, without the token that other computers need. It is nil if the dashboard
	// is off.
	Page    *string `json:"page"`
	Version string  `json:"version"`
	// AgentSince is when this agent started. AgentRun is a random ID that changes with every start, so a restart can be
	// detected even if the clock jumps. RestartAsked is when a restart was requested, if one is pending.
	AgentSince   time.Time  `json:"agent_since"`
	AgentRun     string     `json:"agent_run"`
	RestartAsked *time.Time `json:"restart_asked"`
	Disk         *Disk      `json:"disk"`
	Power        *Power     `json:"power"` // nil if the board has no under-voltage sensor
	// Leaving is true from the acceptance of a request to leave until that is withdrawn, or the board joins again.
	Leaving bool `json:"leaving,omitempty"`
	// These fields show that the disk does not accept writes, which State shows only after the next write has failed.
	// See also [Report].
	ReadOnly bool               `json:"read_only,omitempty"`
	DiskFull bool               `json:"disk_full,omitempty"`
	Shortage bootstrap.Shortage `json:"shortage,omitempty"`
}

// Disk describes the speed and wear of a board's disk. P50 and P99 are the median and the 99th percentile of the time
// that a small write takes to reach the disk, in milliseconds. They are measured before etcd first runs on that disk.
type Disk struct {
	P50 float64 `json:"fsync_p50_ms"`
	P99 float64 `json:"fsync_p99_ms"`
	// Written is the number of bytes that the agent and etcd write to the disk per day, averaged since the agent
	// started. It is nil during the first hour.
	Written *int64 `json:"written_per_day"`
	// Worn is the fraction of the disk's write endurance, as the profile gives it, that they use up in a year. It is
	// nil if that is unknown.
	Worn *float64 `json:"worn_per_year"`
}

// Slow reports whether this disk is so slow that the whole fleet uses a longer heartbeat interval.
func (d Disk) Slow() bool { return d.P99 > bootstrap.SlowDisk }

// Fleet describes the fleet according to the profile and gossip.
type Fleet struct {
	Cluster        string `json:"cluster"`
	BoardsExpected int    `json:"boards_expected"`
	BoardsAlive    int    `json:"boards_alive"`
	FoundingQuorum int    `json:"founding_quorum"`
	Voters         int    `json:"voters"`
	// Profile is the placing.ProfileID of the profile file that the agent started with.
	Profile string `json:"profile"`
	// Heartbeat and Election are etcd's heartbeat interval and election timeout for the whole fleet, in milliseconds.
	Heartbeat *int64 `json:"heartbeat_ms"`
	Election  *int64 `json:"election_ms"`
	Secret    Secret `json:"secret"`
	// FailedSeeds lists the seeds in the profile that this board cannot resolve or reach.
	FailedSeeds []FailedSeed `json:"failed_seeds"`
	GossipPort  int          `json:"gossip_port,omitempty"`
	// Strangers and StrangersAt are the same as in [Report].
	Strangers   []string `json:"strangers,omitempty"`
	StrangersAt []string `json:"strangers_at,omitempty"`
}

// FailedSeed is a seed at which the last attempt did not find a board.
type FailedSeed struct {
	Seed string `json:"seed"`
	Why  string `json:"why"`
}

// SeedWords describes the failed seeds, or returns "" if there are none.
func (f Fleet) SeedWords() string {
	var failed []bootstrap.FailedSeed
	for _, s := range f.FailedSeeds {
		failed = append(failed, bootstrap.FailedSeed(s))
	}
	return bootstrap.SeedWords(failed)
}

// Cluster describes the etcd cluster as this board sees it. IDs are in hexadecimal.
type Cluster struct {
	// Founded is true if the boards have agreed on the initial members, or if this board has data of a cluster.
	Founded        bool    `json:"founded"`
	Generation     *uint64 `json:"generation"`
	ID             *string `json:"id"`
	Token          *string `json:"token"`
	InitialCluster *string `json:"initial_cluster"`
	Quorum         *bool   `json:"quorum"` // true if a linearizable read has just succeeded
	Leader         *string `json:"leader"` // the name of the leading member
	Revision       *int64  `json:"revision"`
	RaftTerm       *uint64 `json:"raft_term"`
}

// Member is an entry of the member list from a linearizable read, combined with what the member itself and gossip
// report.
type Member struct {
	ID         string   `json:"id"`
	Name       string   `json:"name"`
	PeerURLs   []string `json:"peer_urls"`
	ClientURLs []string `json:"client_urls"`
	Learner    bool     `json:"learner"`
	Started    bool     `json:"started"`
	Healthy    *bool    `json:"healthy"`
	Leader     *bool    `json:"leader"`
	DBSize     *int64   `json:"db_size"` // in bytes
	Board      *string  `json:"board"`
	DBInUse    *int64   `json:"db_in_use"` // DBSize without the free pages
}

// BoardSeen is one board of the fleet as gossip shows it.
type BoardSeen struct {
	ID        string  `json:"id"`
	Name      string  `json:"name"`
	Address   *string `json:"address"`
	Alive     bool    `json:"alive"`
	Role      *string `json:"role"`
	State     *string `json:"state"`
	ClusterID *string `json:"cluster_id"`
	Version   *string `json:"version"`
	// Left is true if the operator has made the board leave the fleet, whether it is now online or not. Such a board
	// does not trigger alerts.
	Left bool `json:"left"`
	// Standing summarizes the board's health as "well" (healthy), "busy", "wrong" (unhealthy) or "gone" (offline). It
	// is "left" for a board that has left the fleet and is offline.
	Standing string     `json:"standing"`
	Trouble  *string    `json:"trouble"`      // why it is unhealthy, if State does not show that
	Since    *time.Time `json:"since"`        // when it went offline, or came back online
	Disk     *int       `json:"fsync_p99_ms"` // the 99th percentile of its disk's write latency
	Model    *string    `json:"model"`
	// HardwareID is the board's MAC address, or its serial number if it has no permanent MAC address.
	HardwareID *string `json:"hardware_id"`
	// Zone is "" for a board that is not listed in any zone. It is nil if the profile has no zones, or if the zone is
	// unknown.
	Zone *string `json:"zone"`
	// Warning is the most severe warning that the board shares through gossip. It is nil if that is unknown, for
	// example because the board is offline.
	Warning *SharedWarning `json:"warning"`
}

// SharedWarning is the most severe of a board's warnings that the other boards cannot detect by themselves.
type SharedWarning struct {
	// ID is "" if the board has no warning, or if its gossip metadata has no room for the ID.
	ID    string        `json:"id,omitempty"`
	Grade problem.Grade `json:"grade"` // "ok" if the board has no warning
	// Specific is true if the usual remedy for this ID does not apply. Only `agent doctor` can then show the right one.
	Specific bool `json:"specific,omitempty"`
}

// Warns returns the warning that a board shares, if it is known to have one.
func (b BoardSeen) Warns() (SharedWarning, bool) {
	if b.Warning == nil || b.Warning.Grade == problem.Fine {
		return SharedWarning{}, false
	}
	return *b.Warning, true
}

// WithoutHardwareIDs returns the status without MAC addresses and serial numbers. It is used for bug reports, because
// those numbers identify someone's property.
func (s Status) WithoutHardwareIDs() Status {
	s.Boards = slices.Clone(s.Boards)
	for i := range s.Boards {
		s.Boards[i].HardwareID = nil
	}
	return s
}

// Explanation is the data that `agent explain` prints as sentences.
type Explanation struct {
	Board string `json:"board"`
	Role  string `json:"role,omitempty"`
	State string `json:"state"`
	Why   string `json:"why"`
	problem.Advice
	WaitsFor []string  `json:"waits_for"`
	Since    time.Time `json:"since"`
	Margin   Margin    `json:"margin"`
	Outage   *Outage   `json:"outage"`
	Next     []Step    `json:"next"`
	Saw      []string  `json:"saw"` // one sentence for each fact that led to the decision
	// Warnings are the last entries of Saw, with their steps.
	Warnings []problem.Problem `json:"warnings,omitempty"`
}

// Access says how a client on this board can connect to the cluster.
type Access struct {
	Endpoints []string `json:"endpoints"` // the local endpoint, or the members' client URLs if that is off
	// CA, Cert and Key are file paths. They are "" if the profile has tls: false.
	CA   string `json:"ca"`
	Cert string `json:"cert"`
	Key  string `json:"key"`
	// Page is the address of the dashboard for programs on this board. It is "" if the dashboard is off.
	Page string `json:"page"`
	// PageToken gives other computers access to the dashboard of every board. It is "" if no token is needed.
	PageToken string `json:"page_token"`
	// Manifest is the metadata that a snapshot taken now should contain in addition to etcd's data.
	Manifest []byte `json:"manifest,omitempty"`
}
