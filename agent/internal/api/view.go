package api

import (
	"time"

	"muster/agent/applications"
	"muster/agent/internal/backup"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/monitor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/profiles"
)

// View is everything a reader of the control socket may see. The loop makes it, and nobody changes it.
type View struct {
	Version          string
	Started          time.Time
	Run              string
	State            bootstrap.State
	Action           bootstrap.Action
	Profile          *profiles.Profile // nil without one
	Peers            []bootstrap.Peer  // also those that live on under another ID
	Target           monitor.Target
	LocalEndpoint    string // local endpoint, "" if it is off or not listening
	Dir              string // where the board's state is
	Page             PageAccess
	Node             etcd.TLSFiles
	Files            profiles.Files // this board's certificates
	CertificateError string         // why they could not be renewed, or ""
	Reading          monitor.Reading
	Speed            statedir.DiskSpeed
	WrittenPerDay    *int64 // bytes a day to this board's disk; nil: not known yet
	Archive          statedir.Archive
	Backups          *backup.Service         // nil without a fleet
	Auditor          *lostwrites.Auditor     // nil without a fleet
	Issuer           *applications.Issuer    // nil without a fleet
	PeerKeys         map[string]statedir.Met // the keys of other boards
}

// PageAccess is how the board's page is opened; zero if it is off.
type PageAccess struct {
	URL      string
	LocalURL string // the URL for programs on the board: it stays when the board moves
	Token    string // opens it from elsewhere
}
