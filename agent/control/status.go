package control

import (
	"slices"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
)

// Status is what `agent status -o json` prints: this board, its fleet and the
// cluster. What is not known is null, never a made-up zero. Names of keys are
// a promise to owners; adding is fine.
type Status struct {
	Health  Health      `json:"health"` // zero from agents up to 0.3.0
	Board   Board       `json:"board"`
	Fleet   *Fleet      `json:"fleet"` // nil without a profile
	Cluster Cluster     `json:"cluster"`
	Margin  Margin      `json:"margin"`
	Outage  *Outage     `json:"outage"`  // nil unless writes have stopped; see Headline
	Next    []Step      `json:"next"`    // what the fleet does by itself, the soonest first
	Members []Member    `json:"members"` // nil when no linearizable read succeeded
	Boards  []BoardSeen `json:"boards"`  // this board included, sorted by ID
	Backup  *Backup     `json:"backup"`  // nil while no living board keeps a verified snapshot
	// BackupAge says how old the fleet's newest snapshot and newest copy off the boards are; nil without a cluster.
	BackupAge *BackupAge `json:"backup_age"`
	// LostWrites are the open reports of committed writes that the cluster lacks, the same on every board.
	LostWrites []LostWrites `json:"lost_writes"`
	Rollout    *Rollout     `json:"rollout"`  // nil without a profile
	Capacity   *Capacity    `json:"capacity"` // nil while the memory of no member is known
	Checks     []Check      `json:"checks,omitempty"`
	Alert      *Alert       `json:"alert,omitempty"` // nil unless alert.ping is set
}

// Check counts the boards on which a URL of rollout.checks passes.
type Check struct {
	URL     string `json:"url"` // without its query
	Passing int    `json:"passing"`
	Boards  int    `json:"boards"` // that are online
}

// Margin says how many more voters may fail before nothing can be written.
type Margin struct {
	Text    string   `json:"text"`
	MayFail *int     `json:"may_fail"` // nil: not known. 0 also where writes have stopped
	Down    []string `json:"down"`     // voters that do not work, by name
	Stopped bool     `json:"stopped"`  // the cluster is known to take no writes
	// CriticalZones are those whose loss would stop writes, named as in [BoardSeen]. nil: no zones, or not known.
	CriticalZones []string `json:"critical_zones"`
}

// Step is something that the fleet does by itself.
type Step struct {
	What string     `json:"what"`
	At   *time.Time `json:"at"` // nil: as soon as what the sentence names has come about
}

// Backup says which boards keep verified snapshots of the cluster's data.
type Backup struct {
	Revision int64    `json:"revision"` // of the newest
	Boards   []string `json:"boards"`   // that keep any, by name
}

// Board is this board: who and where it is, and the row of the design
// table that applies, with its reason.
type Board struct {
	ID       string        `json:"id"`
	Name     string        `json:"name"`
	Address  *string       `json:"address"`
	Life     string        `json:"life"`
	Role     string        `json:"role"` // voter, learner, standby or none
	State    string        `json:"state"`
	Why      string        `json:"why"`
	Hint     string        `json:"hint,omitempty"`  // what would help
	Cause    string        `json:"cause,omitempty"` // the code of the cause that Hint is the remedy of
	Steps    problem.Steps `json:"steps,omitzero"`  // Hint as data
	WaitsFor []string      `json:"waits_for"`
	Since    time.Time     `json:"since"`
	Holding  bool          `json:"holding"`            // true: nothing more happens by itself
	Warnings []string      `json:"warnings,omitempty"` // what the owner should know besides, in sentences
	// WarningIDs name the same warnings in the same order for programs.
	WarningIDs []string `json:"warning_ids,omitempty"`
	// WarningDetails are the same warnings with their fields. Older agents leave them out; see GradedWarnings.
	WarningDetails []Warning `json:"warning_details,omitempty"`
	// Page is the address of the board's page, without the token that one needs on other computers. nil: it is off.
	Page    *string `json:"page"`
	Version string  `json:"version"`
	// AgentSince is when this agent started, AgentRun a random number by which its
	// run can be told from the next one whatever the clock does, RestartAsked since
	// when it is to restart.
	AgentSince   time.Time  `json:"agent_since"`
	AgentRun     string     `json:"agent_run"`
	RestartAsked *time.Time `json:"restart_asked"`
	Disk         *Disk      `json:"disk"`
	Power        *Power     `json:"power"` // nil without an under-voltage sensor
	// These say that the disk takes no writes, which State shows only after the next one. See [Report].
	ReadOnly bool               `json:"read_only,omitempty"`
	DiskFull bool               `json:"disk_full,omitempty"`
	Shortage bootstrap.Shortage `json:"shortage,omitempty"`
}

// Advice returns the hint.
func (b Board) Advice() problem.Remedy { return problem.Received(b.Cause, b.Hint, b.Steps) }

// GradedWarnings returns the board's warnings with their fields, whichever version its agent has.
func (b Board) GradedWarnings() []Warning {
	if len(b.WarningDetails) == len(b.Warnings) {
		return b.WarningDetails
	}
	var all []Warning
	for i, text := range b.Warnings {
		w := Warning{Text: text, Grade: problem.Unknown, Fault: text}
		if i < len(b.WarningIDs) {
			w = Warning{ID: b.WarningIDs[i], Text: text}.completed(nil)
		}
		all = append(all, w)
	}
	return all
}

// Disk says how long a small write took until it was on the disk, measured
// before etcd first ran there: half of the writes, and 99 of 100, in milliseconds.
type Disk struct {
	P50 float64 `json:"fsync_p50_ms"`
	P99 float64 `json:"fsync_p99_ms"`
	// Written is how many bytes agent and etcd write to it a day, the mean since the agent started; nil in the first
	// hour.
	Written *int64 `json:"written_per_day"`
	// Worn is which part of the life that the profile gives it they use up in a year; nil if that is not known.
	Worn *float64 `json:"worn_per_year"`
}

// Slow reports whether the whole fleet uses slower heartbeats because of this disk.
func (d Disk) Slow() bool { return d.P99 > bootstrap.SlowDisk }

// Fleet counts boards by gossip.
type Fleet struct {
	Cluster        string `json:"cluster"`
	BoardsExpected int    `json:"boards_expected"`
	BoardsAlive    int    `json:"boards_alive"`
	FoundingQuorum int    `json:"founding_quorum"`
	Voters         int    `json:"voters"`
	Profile        string `json:"profile"` // placing.ProfileID of the profile file that the agent started with
	// Heartbeat and Election are etcd's periods in the whole fleet, in milliseconds.
	Heartbeat *int64 `json:"heartbeat_ms"`
	Election  *int64 `json:"election_ms"`
	Secret    Secret `json:"secret"`
	// FailedSeeds are the profile's seeds that this board cannot look up or reach.
	FailedSeeds []FailedSeed `json:"failed_seeds"`
	GossipPort  int          `json:"gossip_port,omitempty"`
	// Strangers and StrangersAt are as in [Report].
	Strangers   []string `json:"strangers,omitempty"`
	StrangersAt []string `json:"strangers_at,omitempty"`
}

// FailedSeed is a seed that led to no board at the last attempt.
type FailedSeed struct {
	Seed string `json:"seed"`
	Why  string `json:"why"`
}

// SeedWords describes the failed seeds, or returns "".
func (f Fleet) SeedWords() string {
	var failed []bootstrap.FailedSeed
	for _, s := range f.FailedSeeds {
		failed = append(failed, bootstrap.FailedSeed(s))
	}
	return bootstrap.SeedWords(failed)
}

// Cluster is the etcd cluster as this board knows it. IDs are hex.
type Cluster struct {
	Founded        bool    `json:"founded"` // a plan was chosen, or data of a cluster is here
	Generation     *uint64 `json:"generation"`
	ID             *string `json:"id"`
	Token          *string `json:"token"`
	InitialCluster *string `json:"initial_cluster"`
	Quorum         *bool   `json:"quorum"` // true: a linearizable read has just succeeded
	Leader         *string `json:"leader"` // the member's name
	Revision       *int64  `json:"revision"`
	RaftTerm       *uint64 `json:"raft_term"`
}

// Member is one row of the linearizable member list, joined with what
// the member itself and gossip say.
type Member struct {
	ID         string   `json:"id"`
	Name       string   `json:"name"`
	PeerURLs   []string `json:"peer_urls"`
	ClientURLs []string `json:"client_urls"`
	Learner    bool     `json:"learner"`
	Started    bool     `json:"started"`
	Healthy    *bool    `json:"healthy"`
	Leader     *bool    `json:"leader"`
	DBSize     *int64   `json:"db_size"` // bytes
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
	// Left says that it has left the fleet by order, whether it is on or off. Such a board raises no alert.
	Left bool `json:"left"`
	// Standing is how it is doing at a glance: well, busy, wrong or gone; left for a board that has left and is off.
	Standing string     `json:"standing"`
	Trouble  *string    `json:"trouble"`      // why it is not well though State does not show it
	Since    *time.Time `json:"since"`        // since when it is gone, or has been back
	Disk     *int       `json:"fsync_p99_ms"` // 99 of 100 small writes were on its disk within that time
	Model    *string    `json:"model"`
	// HardwareID is its MAC address, or its serial number if it has no permanent one.
	HardwareID *string `json:"hardware_id"`
	// Zone is "" for a board that no zone lists. nil: the profile has no zones, or not known.
	Zone *string `json:"zone"`
	// Warning is the worst warning that it shares. nil: not known, as for a board that is offline or runs 0.4.0.
	Warning *SharedWarning `json:"warning"`
}

// SharedWarning is the worst of the warnings that only one board can detect.
type SharedWarning struct {
	ID    string        `json:"id,omitempty"` // "" if it has none, or if its gossip metadata has no room for the ID
	Grade problem.Grade `json:"grade"`        // "ok" if it has none
	// Specific says that the usual remedy of that ID does not apply, and only doctor has the right one.
	Specific bool `json:"specific,omitempty"`
}

// Warns returns the warning that a board shares, if it is known to have one.
func (b BoardSeen) Warns() (SharedWarning, bool) {
	if b.Warning == nil || b.Warning.Grade == problem.Fine {
		return SharedWarning{}, false
	}
	return *b.Warning, true
}

// WithoutHardwareIDs returns the status for a bug report: those numbers identify a person's property.
func (s Status) WithoutHardwareIDs() Status {
	s.Boards = slices.Clone(s.Boards)
	for i := range s.Boards {
		s.Boards[i].HardwareID = nil
	}
	return s
}

// Explanation is what `agent explain` puts into sentences.
type Explanation struct {
	Board    string        `json:"board"`
	Role     string        `json:"role,omitempty"` // older versions leave it out
	State    string        `json:"state"`
	Why      string        `json:"why"`
	Hint     string        `json:"hint,omitempty"`
	Cause    string        `json:"cause,omitempty"`
	Steps    problem.Steps `json:"steps,omitzero"`
	WaitsFor []string      `json:"waits_for"`
	Since    time.Time     `json:"since"`
	Margin   Margin        `json:"margin"`
	Outage   *Outage       `json:"outage"`
	Next     []Step        `json:"next"`
	Saw      []string      `json:"saw"` // one sentence per fact the decision rests on
}

// Access says how a client reaches the cluster from this board.
type Access struct {
	Endpoints []string `json:"endpoints"` // the local endpoint if it is on, else the members' client URLs
	CA        string   `json:"ca"`        // file paths; "" where the profile says tls: false
	Cert      string   `json:"cert"`
	Key       string   `json:"key"`
	Page      string   `json:"page"`       // where programs on this board find its page; "": it is off
	PageToken string   `json:"page_token"` // opens all boards' pages from other computers; "" where none is needed
	// Manifest is what a snapshot that is taken now is to carry besides etcd's data.
	Manifest []byte `json:"manifest,omitempty"`
}
