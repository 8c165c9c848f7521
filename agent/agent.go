package agent

import (
	"time"

	"muster/agent/internal/api"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/supervisor"
	"muster/systemd"
)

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

// questions are the owner's open questions to other boards, the newest last.
type questions []api.Question
