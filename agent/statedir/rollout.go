package statedir

import (
	"path/filepath"

	"muster/internal/rollout"
	"muster/internal/wholefile"
)

const rolloutFile = "rollout.json"

// RolloutOf reads the record of rollouts in that state directory. A missing file is an empty record. It needs no lock.
func RolloutOf(path string) (rollout.Record, error) {
	return readOptional[rollout.Record](path, rolloutFile)
}

// KeepRollout writes the record of rollouts.
func (d *Dir) KeepRollout(r rollout.Record) error { return d.write(rolloutFile, r) }

// KeepRolloutIn writes the record of rollouts in the state directory of an agent that is stopped.
func KeepRolloutIn(path string, r rollout.Record) error {
	return wholefile.WriteSealed(wholefile.Private(), filepath.Join(path, rolloutFile), r)
}
