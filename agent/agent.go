package agent

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"net/netip"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/api"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/peer"
	"muster/agent/internal/rollouts"
	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/internal/bugreport"
	"muster/systemd"
)

// Config configures the daemon. The profile is read from ConfigDir instead, and may appear after the start.
type Config struct {
	StateDir, ConfigDir, RunDir string
	Profile                     string     // file to install once the state directory is locked; "": none
	Instead                     bool       // Profile may replace a profile with a different secret
	Restarted                   bool       // the previous run ended with ErrRestart; no owner started this one
	Name                        string     // "": the host name
	Address                     netip.Addr // zero: detected
	Interface                   string     // "": taken from the profile
	Identity                    string     // replaces the hardware identity; "": read the hardware
	Child                       []string   // command that runs etcd.Serve
	Version                     string
	Ignored                     []string // names of the variables that were removed from the environment
	// Patience is how long a voter's agent waits, after its context ends, until the cluster can do without it. With 0
	// it does not wait.
	Patience time.Duration
	Log      zerolog.Logger
	// RecentLog receives the lines of Log, for `agent logs` and bug reports; nil: none are kept.
	RecentLog *bugreport.Log
}

// ErrNoIdentity means that the hardware has no serial number, MAC address or machine-id to derive a board ID from.
var ErrNoIdentity = errors.New("this hardware has no serial number, MAC address or machine ID to identify it")

// ErrSecondAgent means that another agent uses the same state directory or socket.
var ErrSecondAgent = statedir.ErrInUse

// ErrRestart means that the agent ended because it was asked to restart.
var ErrRestart = errors.New("the agent has to be restarted")

// Agent is the daemon of one board. Only the loop accesses its fields, except for server and router.
type Agent struct {
	board       board
	profile     profileFile
	fleet       *fleet // nil without a usable profile
	etcd        *supervisor.Etcd
	changer     memberChanger // runs changes through the quorum
	pruner      pruner
	maintenance maintenance
	witness     witness
	ledger      lostwrites.Ledger
	requests    requests
	restart     restart
	reboots     rebootWatch
	power       powerWatch
	rollouts    *rollouts.Service
	rollout     rollouts.View // of the last pass
	recovery    recovery
	recoveredAt time.Time // when recoverByProfile last requested a recovery
	router      peer.Router
	reports     reporter
	watch       loopWatch
	server      *api.Server
	slot        *systemd.Slot // holds the local endpoint's socket while no agent runs
}

// randomHex returns n random bytes in hex. crypto/rand.Read never fails (Go 1.24).
func randomHex(n int) string {
	b := make([]byte, n)
	rand.Read(b)
	return hex.EncodeToString(b)
}
