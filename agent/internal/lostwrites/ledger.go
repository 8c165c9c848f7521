package lostwrites

import (
	"muster/agent/internal/peer"
	"muster/bootstrap"
)

// Ledger is this board's copy of the fleet's forks and reports of lost writes. Any goroutine may use it.
type Ledger = peer.Replica[bootstrap.Ledger]

// Record is the ledger's name between boards.
const Record peer.Record[bootstrap.Ledger] = "ledger"
