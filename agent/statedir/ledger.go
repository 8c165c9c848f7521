package statedir

import (
	"muster/bootstrap"
)

const ledgerFileName = "ledger.json"

// Ledger reads the fleet's forks and reports of lost writes. A missing file is an empty ledger.
func (d *Dir) Ledger() (bootstrap.Ledger, error) {
	return readOptional[bootstrap.Ledger](d.path, ledgerFileName)
}

// KeepLedger writes the ledger.
func (d *Dir) KeepLedger(l bootstrap.Ledger) error { return d.write(ledgerFileName, l) }
