package statedir

import (
	"errors"
	"io/fs"

	"muster/bootstrap"
)

const ledgerFileName = "ledger.json"

// Ledger reads the fleet's forks and reports of lost writes. A missing file is an empty ledger.
func (d *Dir) Ledger() (bootstrap.Ledger, error) {
	var l bootstrap.Ledger
	if err := d.read(ledgerFileName, &l); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return bootstrap.Ledger{}, err
	}
	return l, nil
}

// KeepLedger writes the ledger.
func (d *Dir) KeepLedger(l bootstrap.Ledger) error { return d.write(ledgerFileName, l) }
