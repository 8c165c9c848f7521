package control

import (
	"time"

	"muster/agent/postgresql/decision"
	"muster/bootstrap"
	"muster/internal/problem"
)

// Reports has the responses that one board has collected from all boards that are online.
type Reports struct {
	Cluster    string   `json:"cluster"`
	From       string   `json:"from"`        // the name of the board that collected them
	Boards     []Report `json:"boards"`      // that board first, then sorted by name
	Silent     []string `json:"silent"`      // the names of online boards that did not respond in time
	Gone       []string `json:"gone"`        // the names of offline boards
	GoneVoters []string `json:"gone_voters"` // the names of the offline boards that were voters
	// Certificates lists the certificates of applications on other machines. Their serial numbers are left out, because
	// every user of the board can read the reports.
	Certificates []Certificate `json:"certificates"`
	// BackupAge is the same as in [Status].
	BackupAge *BackupAge `json:"backup_age"`
	// Rollout is the same as in [Status].
	Rollout *Rollout `json:"rollout"`
	// Capacity is the same as in [Status].
	Capacity *Capacity `json:"capacity"`
	// PostgreSQL is the same as in [Status].
	PostgreSQL *decision.Summary `json:"postgresql,omitempty"`

	// The remaining fields are set only by [Probe].

	Listed []Listed `json:"listed,omitempty"` // all boards, sorted by name
	Voters int      `json:"voters,omitempty"` // the number of voters in the member list, or 0 if unknown
	// Access is nil if no application has a certificate, or if etcd's users could not be read.
	Access       *AccessAudit   `json:"access,omitempty"`
	Connectivity []Connectivity `json:"surveys,omitempty"` // includes boards whose report did not arrive
	// Distress has the broadcasts that were received during the probe from boards without a usable address.
	Distress []Distress `json:"distress,omitempty"`
	// Outage is the same as in [Status].
	Outage *Outage `json:"outage,omitempty"`
	// Status is the status of the board that collected the reports. Only [Probe] sets it.
	Status *Status `json:"status,omitempty"`
}

// Report is one board's own description of its condition. The comments on its fields refer to that board.
type Report struct {
	Board string `json:"board"`
	Name  string `json:"name"`
	// Host is the board's own host name. Unlike Name, it can be the same on several boards.
	Host  string `json:"host"`
	Role  string `json:"role"`
	State string `json:"state"`
	Why   string `json:"why"`
	problem.Advice
	Standing string            `json:"standing"` // see [BoardSeen.Standing]
	Version  string            `json:"version"`
	Warnings []problem.Problem `json:"warnings"`
	Blocked  []Blocked         `json:"blocked"` // the ports of other boards that it cannot reach
	// Restarting is true if the board's etcd is in a planned restart, or has only just finished one.
	Restarting bool `json:"restarting,omitempty"`
	// NotVoting is set only on the leader. It has one sentence for each voter whose board is online, but whose etcd
	// does not respond to the leader.
	NotVoting []string `json:"not_voting"`
	// NotVotingBoards has the IDs of those voters' boards in the same order. An ID is "" if it is unknown.
	NotVotingBoards []string `json:"not_voting_boards,omitempty"`
	// Strangers has one sentence for each board that uses the same cluster name with a different secret.
	Strangers []string `json:"strangers"`
	Disk      *Disk    `json:"disk"`
	Room      *int64   `json:"room"` // the free space on its disk, in bytes
	// Shortage says what the disk has run out of, if it is full although Room shows free space.
	Shortage bootstrap.Shortage `json:"shortage,omitempty"`
	// ReadOnly is true if the disk is mounted read-only. State shows that only after the next write has failed.
	ReadOnly bool `json:"read_only,omitempty"`
	// NoMemoryCgroup and ClockUnset are true only if the board has confirmed the condition, and false if it is unknown.
	NoMemoryCgroup bool `json:"no_memory_cgroup,omitempty"`
	ClockUnset     bool `json:"clock_unset,omitempty"`
	// StrangersAt has the addresses of Strangers in the same order. It is nil if they are unknown.
	StrangersAt []string `json:"strangers_at,omitempty"`
	// Settings has the values that the board is using, by keys such as "etcd.quota".
	Settings map[string]string `json:"settings"`
	// JustCrashed is true for some seconds after a crash of the agent. Probes may then have found its ports closed.
	JustCrashed bool `json:"just_crashed,omitempty"`
	// Following is the board's progress with signed upgrades and reboots. It is nil if that is unknown.
	Following *Following `json:"following,omitempty"`
	// Refused is the number of revoked application certificates that the board has on record. It is nil if that is
	// unknown.
	Refused *int `json:"refused"`
	// Certificate is the validity period of the board's own certificates. It is nil if the board has none.
	Certificate *Validity `json:"certificate"`
	// LastEntry is the last entry in the raft log of the board's member. It is set only while the cluster has no
	// quorum, and is nil if there is no entry or it is unknown.
	LastEntry *bootstrap.LogPosition `json:"last_entry"`
	// StoredRevision is the revision in the member's database, which may be behind its log. It is set only with
	// LastEntry, and is 0 if it is unknown.
	StoredRevision int64 `json:"stored_revision,omitempty"`
	// RanksSources is always true, because a recovery on 0.6.0 ignores the announced snapshots of a board without it.
	RanksSources bool `json:"ranks_sources,omitempty"`
	// Clock is the time on the board's clock when it wrote the report.
	Clock time.Time `json:"clock"`
	// Ahead is the number of seconds by which that clock is ahead of the collecting board's clock.
	Ahead float64 `json:"ahead"`
	// Events has the board's most recent events, oldest first.
	Events []Event `json:"events"`
}

// NeedsHelp reports whether the board is unhealthy and cannot recover by itself.
func (r Report) NeedsHelp() bool { return r.Standing == string(bootstrap.Wrong) }

// Validity is the period in which a board's certificates are valid.
type Validity struct {
	From    time.Time  `json:"from"`
	Until   *time.Time `json:"until"`   // nil if they do not expire
	Trouble string     `json:"trouble"` // why they could not be renewed, or "" if they are up to date
}

// Blocked is a port of another board that cannot be reached.
type Blocked struct {
	Board string `json:"board"` // the other board's ID
	Port  int    `json:"port"`
	// Loss is "tcp" or "udp" for the protocol that is blocked. It is "large" if connections can be opened, but large
	// packets are lost.
	Loss string `json:"loss"`
}
