package agent

import (
	"muster/agent/control"
	"muster/agent/placing"
	"muster/profiles"
)

// The first release had the control socket's client and the placing of profiles in this package. These names keep its
// programs working.

// Deprecated: Use the types of package [control].
type (
	Client        = control.Client
	Status        = control.Status
	BoardStatus   = control.Board
	DiskStatus    = control.Disk
	FleetStatus   = control.Fleet
	ClusterStatus = control.Cluster
	MemberStatus  = control.Member
	BoardSeen     = control.BoardSeen
	Explanation   = control.Explanation
	Access        = control.Access
)

// Deprecated: Use the types of package [placing].
type (
	BootProfile       = placing.BootProfile
	ForeignFleetError = placing.ForeignFleetError
)

var (
	// Deprecated: Use [control.ErrNoAgent].
	ErrNoAgent = control.ErrNoAgent
	// Deprecated: Use [control.ErrRefused].
	ErrUnsafe = control.ErrRefused
	// Deprecated: Use [ErrRestart].
	ErrStartAnew = ErrRestart
)

// Deprecated: Use [control.NewClient].
func NewClient(socket string) *Client { return control.NewClient(socket) }

// Deprecated: Use [control.SocketPath].
func SocketPath(runDir string) string { return control.SocketPath(runDir) }

// Deprecated: Use [placing.ProfilePath].
func ProfilePath(configDir string) string { return placing.ProfilePath(configDir) }

// Deprecated: Use [placing.ProfileID].
func ProfileID(p *profiles.Profile) string { return placing.ProfileID(p) }

// Deprecated: Use [placing.FromFile].
func PlaceProfile(configDir, stateDir, file string) (changed bool, err error) {
	return placing.FromFile(configDir, stateDir, file)
}

// Deprecated: Use [placing.BootPaths].
func BootPaths(root string) []string { return placing.BootPaths(root) }

// Deprecated: Use [placing.FromBoot].
func TakeBootProfile(configDir, stateDir, root string) (BootProfile, error) {
	return placing.FromBoot(configDir, stateDir, root)
}
