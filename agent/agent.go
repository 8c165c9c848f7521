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
	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/systemd"
)

// Config is what the daemon is started with. The profile is not part of it: it
// is read from ConfigDir, and may come later.
type Config struct {
	StateDir, ConfigDir, RunDir string
	Profile                     string     // put in place once the state directory is ours; "" : nothing
	Instead                     bool       // Profile may have another secret than the one that this board has
	Restarted                   bool       // no owner started it: it ended before with ErrRestart
	Name                        string     // "" : the host's name
	Address                     netip.Addr // zero: looked for
	Interface                   string     // "" : as the profile says
	Identity                    string     // stands in for the hardware; "" : the hardware
	Child                       []string   // command that runs etcd.Serve
	Version                     string
	// Patience is how long an agent whose context has ended waits, as a voter,
	// until the cluster can do without it; 0: not at all.
	Patience time.Duration
	Log      zerolog.Logger
}

// ErrNoIdentity means that nothing tells this hardware from another board: it has no serial number, no address of a
// network interface and no machine-id.
var ErrNoIdentity = errors.New("this hardware has nothing to be told apart by")

// ErrSecondAgent reports that another agent works on the same state directory, or answers on the same socket.
var ErrSecondAgent = statedir.ErrInUse

// ErrRestart means that the agent ended because it was asked to restart.
var ErrRestart = errors.New("the agent has to be restarted")

// Agent is the daemon of one board. Its fields belong to the loop, but for
// server, which answers on the sockets.
type Agent struct {
	board       board
	profile     profileFile
	fleet       *fleet // nil without a usable profile
	etcd        *supervisor.Etcd
	changer     memberChanger // has what is under way through the quorum
	pruner      pruner
	witness     witness
	ledger      lostwrites.Ledger
	orders      orders
	restart     restart
	recovery    recovery
	recoveredAt time.Time // when the profile last gave the order to recover
	questions   questions
	reports     reporter
	server      *api.Server
	slot        *systemd.Slot // has the local endpoint's socket while no agent runs
}

// randomHex draws n random bytes. crypto/rand.Read never fails (Go 1.24).
func randomHex(n int) string {
	b := make([]byte, n)
	rand.Read(b)
	return hex.EncodeToString(b)
}
