package agent

import (
	"time"

	"muster/systemd"
)

// Agent is the daemon of one board. Its fields belong to the loop, but for
// server, which answers on the sockets.
type Agent struct {
	self        self
	profile     profileFile
	fleet       *fleet // nil without a usable profile
	runner      *runner
	operator    operator // has what is under way through the quorum
	cleaner     cleaner
	witness     witness
	ledger      ledger
	orders      orders
	restart     restart
	remaking    remaking
	recoveredAt time.Time // when the profile last gave the order to recover
	consults    consults
	reports     reporter
	server      *server
	slot        *systemd.Slot // has the local endpoint's socket while no agent runs
}

// consults are the owner's open questions to other boards, the newest last.
type consults []consult
