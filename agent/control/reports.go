package control

import (
	"context"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
)

// reportsPath gives how all boards are, each in its own words.
const reportsPath = "/v1/reports"

// Reports are what the living boards answered when this one asked them.
type Reports struct {
	Cluster    string   `json:"cluster"`
	From       string   `json:"from"`        // the name of the board that asked
	Boards     []Report `json:"boards"`      // this board first, then by name
	Silent     []string `json:"silent"`      // boards that are alive and did not answer in time, by name
	Gone       []string `json:"gone"`        // boards that nobody hears, by name
	GoneVoters []string `json:"gone_voters"` // those of them that had a seat
	// Older are living boards whose version of Muster is too old to answer, by name. They are not among Silent.
	Older []string `json:"older"`
	// Certificates are those that applications on other machines have, without serial numbers: everybody may read this.
	Certificates []Certificate `json:"certificates"`
	// BackupAge is as in [Status].
	BackupAge *BackupAge `json:"backup_age"`
	// Rollout is as in [Status].
	Rollout *Rollout `json:"rollout"`
	// Capacity is as in [Status].
	Capacity *Capacity `json:"capacity"`

	// The rest is set only by [Client.Survey].

	Listed  []Listed `json:"listed,omitempty"`  // all boards, by name
	Voters  int      `json:"voters,omitempty"`  // the seats of the cluster; 0: not known
	Surveys []Survey `json:"surveys,omitempty"` // also of boards whose report did not arrive
	// Distress are the calls that were heard meanwhile.
	Distress []Distress `json:"distress,omitempty"`
	// Outage is as in [Status].
	Outage *Outage `json:"outage,omitempty"`
	// Status is that of the board that asked; nil from agents up to 0.3.0.
	Status *Status `json:"status,omitempty"`
}

// Report is how a board is, in its own words.
type Report struct {
	Board    string        `json:"board"`
	Name     string        `json:"name"`
	Host     string        `json:"host"` // as the board itself has it; Name tells boards of one name apart
	Role     string        `json:"role"`
	State    string        `json:"state"`
	Why      string        `json:"why"`
	Hint     string        `json:"hint"`
	Cause    string        `json:"cause,omitempty"` // as in [Board]
	Steps    problem.Steps `json:"steps,omitzero"`  // likewise
	Standing string        `json:"standing"`        // as in [BoardSeen]
	Version  string        `json:"version"`
	Warnings []Warning     `json:"warnings"`
	Blocked  []Blocked     `json:"blocked"` // what it does not reach of other boards
	// Restarting says that its etcd is in a planned restart, or has only just finished one.
	Restarting bool `json:"restarting,omitempty"`
	// NotVoting are voters whose board is on and which its etcd does not hear, a sentence each, if that leads.
	NotVoting []string `json:"not_voting"`
	// NotVotingBoards are the IDs of their boards, in the same order; "" where that is not known.
	NotVotingBoards []string `json:"not_voting_boards,omitempty"`
	// Strangers are boards that use the name of the cluster with another secret, a sentence each.
	Strangers []string `json:"strangers"`
	Disk      *Disk    `json:"disk"`
	Room      *int64   `json:"room"` // bytes free on its disk
	// Shortage is what its disk lacks although it has Room.
	Shortage bootstrap.Shortage `json:"shortage,omitempty"`
	// ReadOnly says that its disk is mounted read-only, which its state shows only after the next write.
	ReadOnly bool `json:"read_only,omitempty"`
	// NoMemoryCgroup and ClockUnset are true only where that is known.
	NoMemoryCgroup bool `json:"no_memory_cgroup,omitempty"`
	ClockUnset     bool `json:"clock_unset,omitempty"`
	// StrangersAt are the addresses of Strangers, in the same order; nil where its version does not tell.
	StrangersAt []string `json:"strangers_at,omitempty"`
	// Probes says that its version answers with a [Survey] too, if asked for one.
	Probes bool `json:"probes,omitempty"`
	// Settings are the values that it runs with, by keys such as "etcd.quota"; nil where its version does not tell.
	Settings map[string]string `json:"settings"`
	// HasDossier says that its version can take part in a bug report.
	HasDossier bool `json:"has_dossier"`
	// Following is its part in signed orders; nil where its version has none.
	Following *Following `json:"following,omitempty"`
	// Refused is how many applications' certificates it knows to be revoked; nil where its version knows of none.
	Refused *int `json:"refused"`
	// Certificate is how long its own certificates are valid; nil where it has none, or its version does not tell.
	Certificate *Validity `json:"certificate"`
	// LastEntry is that of its member's log, while the cluster has no quorum; nil if there is none or it is not known.
	LastEntry *bootstrap.Mark `json:"last_entry"`
	Clock     time.Time       `json:"clock"`  // of the board, when it said all this
	Ahead     float64         `json:"ahead"`  // seconds by which its clock is ahead of the one of the board that asked
	Events    []Event         `json:"events"` // its last ones, the oldest first
}

// Advice returns the hint.
func (r Report) Advice() problem.Remedy { return problem.Received(r.Cause, r.Hint, r.Steps) }

// NeedsHelp reports whether the board gets no further by itself.
func (r Report) NeedsHelp() bool { return r.Standing == string(bootstrap.Wrong) }

// Validity is when certificates are valid.
type Validity struct {
	From    time.Time  `json:"from"`
	Until   *time.Time `json:"until"`   // nil: they have no end
	Trouble string     `json:"trouble"` // why they could not be renewed; "" they are up to date
}

// Warning is something that an owner should know.
type Warning struct {
	ID   string `json:"id"`
	Text string `json:"text"` // Fault and Remedy in one sentence

	// The other fields are empty if the board runs 0.2.0 or older; see [Reports.Completed].

	Grade  problem.Grade `json:"grade,omitempty"`  // "broken" or "weak"
	Scope  problem.Scope `json:"scope,omitempty"`  // "board", or "cluster" if each board may report the same problem
	Board  string        `json:"board,omitempty"`  // the ID of the board at fault, if that is one other board
	Cause  string        `json:"cause,omitempty"`  // tells warnings of one ID apart
	Fault  string        `json:"fault,omitempty"`  // what is wrong
	Brief  string        `json:"brief,omitempty"`  // the same in a few words; empty up to 0.3.0
	Remedy string        `json:"remedy,omitempty"` // what helps
	Keys   string        `json:"keys,omitempty"`   // the profile's keys that it is about, parted by spaces
	Steps  problem.Steps `json:"steps"`            // Remedy as data; empty up to 0.3.0
}

// Advice returns the remedy.
func (w Warning) Advice() problem.Remedy { return problem.Received(w.Cause, w.Remedy, w.Steps) }

// WarningsOf converts a board's warnings for the socket.
func WarningsOf(warnings []bootstrap.Warning) []Warning {
	var all []Warning
	for _, w := range warnings {
		all = append(all, Warning{ID: w.Name, Text: w.Text, Grade: w.Grade, Scope: w.Scope, Board: w.Board,
			Cause: w.Cause, Fault: w.Fault, Remedy: w.Remedy, Keys: w.Keys, Steps: w.Steps, Brief: w.What})
	}
	return all
}

// Blocked is a port of another board that cannot be reached.
type Blocked struct {
	Board string `json:"board"` // its ID
	Port  int    `json:"port"`
	Loss  string `json:"loss"` // "tcp", "udp", or "large": connections come about, and large packets are lost
}

// Reports asks all boards of the fleet, through this one, how they are. It takes up to some seconds. Errors as with
// Status.
func (c *Client) Reports(ctx context.Context) (r Reports, err error) {
	return r, c.get(context.WithValue(ctx, mayRead{}, true), reportsPath, &r)
}
