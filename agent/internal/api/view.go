package api

import (
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/internal/alert"
	"muster/agent/internal/backup"
	"muster/agent/internal/databasewatch"
	"muster/agent/internal/distress"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/monitor"
	"muster/agent/internal/probe"
	"muster/agent/internal/resumable"
	"muster/agent/internal/rotation"
	"muster/agent/postgresql/decision"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/discovery"
	"muster/profiles"
)

// View is the state that the loop publishes after each decision. It is immutable once published.
type View struct {
	Version          string
	Started          time.Time // when the agent started
	AfterCrash       bool      // the previous run crashed
	Leaving          bool      // see control.Board
	Run              string    // see Server.Run
	State            bootstrap.State
	GossipID         string // the ID by which other boards know this one; on a clone it is not State.Self.ID
	Action           bootstrap.Action
	Profile          *profiles.Profile // nil without a profile
	File             *profiles.Profile // Profile without the fleet's edition
	Rollout          *control.Rollout  // nil in safe mode
	Peers            []bootstrap.Peer  // the boards to list: see bootstrap.Departures.Listed
	Departures       bootstrap.Departures
	Target           monitor.Target
	LocalEndpoint    string // "" if it is off or not listening
	Dir              string // the state directory
	Page             PageAccess
	Authority        *profiles.Authority // in force, also with tls: false; nil without a fleet
	Next             rotation.Next
	Expulsions       []string // as in [control.Secret]
	Node             etcd.TLSFiles
	Files            profiles.Files // this board's certificates
	CertificateError string         // why renewing them failed, or ""
	Reading          monitor.Reading
	Nameplate        bootstrap.Nameplate
	Speed            statedir.DiskSpeed
	WrittenPerDay    *int64         // bytes written to this board's disk per day; nil if not known yet
	Power            *control.Power // nil without a sensor
	Archive          statedir.Archive
	Backups          *backup.Service      // nil without a fleet
	Auditor          *lostwrites.Auditor  // nil without a fleet
	Operations       *resumable.Tracker   // nil without a fleet
	Issuer           *applications.Issuer // nil without a fleet
	Keys             statedir.Keys        // the signing keys of this board and the others
	Gossip           *discovery.Gossip    // nil while it does not run
	Ports            *probe.Ports         // nil without a fleet
	Pinger           *alert.Pinger        // nil without alert.ping
	DatabaseWatch    *databasewatch.Watch // nil without a fleet
	PostgreSQL       *decision.Summary    // nil without that application
	// Distress is where boards without an address call; the zero value without a fleet.
	Distress distress.Channel
}

// PageAccess says how to open the board's page. It is zero if the page is off.
type PageAccess struct {
	URL      string
	LocalURL string // for programs on the board; unaffected by address changes
	Token    string // grants access from other machines
}
