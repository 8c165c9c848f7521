package statedir

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"

	"muster/agent/hardware"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/internal/wholefile"
	"muster/profiles"
)

// Record is board.json: who this board is and how far its life has come.
type Record struct {
	ID           string                 `json:"id"`
	Fingerprints []hardware.Fingerprint `json:"fingerprints"`
	bootstrap.Record
	// Address is the one that this board advertises, or did when its agent last ran.
	Address discovery.Choice `json:"address,omitzero"`
	// Fleet is the fleet that this board has a plan or data of.
	Fleet *profiles.Fleet `json:"fleet,omitempty"`
	// Listed is the name by which the profile's lists of boards last matched this board.
	Listed Listed `json:"listed,omitzero"`
	// Archiving is what is being archived, while the intent says so.
	Archiving *Archiving `json:"set_aside,omitempty"`
}

// Listed is a board's host name, with the board ID and the digest of the profile's lists that it was stored for.
type Listed struct {
	Board       string `json:"board"`
	Name        string `json:"name"`
	Preferences string `json:"preferences"`
}

// Archiving is what board.json says from before a data directory moves until
// the board has its new life: everything that the next start needs to finish.
type Archiving struct {
	Entry
	Life         string                 `json:"life"`                   // the next one
	ID           string                 `json:"id,omitempty"`           // the next, if this is another board's
	Fingerprints []hardware.Fingerprint `json:"fingerprints,omitempty"` // that ID was made from
	Plan         *founding.Plan         `json:"plan,omitempty"`         // replaces the plan that was known
	Gone         string                 `json:"gone,omitempty"`         // the cluster of the plan that is replaced
	Left         bool                   `json:"left,omitempty"`         // no seat until `agent join` runs again
	Remake       bool                   `json:"remake,omitempty"`       // data of Plan's cluster lies ready beside it
}

const boardFile = "board.json"

// Keep makes next the record of this board: on the disk first, then in memory. After an error b is what it was. But for
// Board, which begins it, nothing else writes board.json.
func (d *Dir) Keep(b *Record, next Record) error {
	if err := d.write(boardFile, next); err != nil {
		return err
	}
	*b = next
	if next.Intent.Do == bootstrap.IntentLeft {
		// A copy that cannot be removed is never used, and the agent tries again.
		_ = d.ForgetProfile()
	}
	return nil
}

// Board reads board.json, or begins a new board on this hardware: then its life is drawn
// here and now.
func (d *Dir) Board(hw hardware.Machine) (b Record, drawn bool, err error) {
	b, err = d.Identity()
	if errors.Is(err, fs.ErrNotExist) {
		b = Record{ID: hw.BoardID(), Fingerprints: hw.Fingerprints, Life: NewLife()}
		return b, true, d.write(boardFile, b)
	}
	return b.On(hw), false, err
}

// Identity reads board.json.
func (d *Dir) Identity() (b Record, err error) {
	err = d.read(boardFile, &b)
	if err == nil && (b.ID == "" || b.Life == "") {
		err = fmt.Errorf("%s: %w: one of the IDs that identify this board is missing", d.Path(boardFile), wholefile.ErrDamaged)
	}
	return b, err
}

// On is the record of a board that turns out to be on this hardware. On its own it keeps
// the fingerprints of today: a board that was born before its network interface was there could
// not be told from its clone. If it is bound to nothing it takes the ID of that interface too, because
// its clone began with the same one.
func (b Record) On(hw hardware.Machine) Record {
	redraw := b.free() && hw.Outgrows(b.Fingerprints)
	if !redraw && hw.Matches(b.Fingerprints) != bootstrap.MatchSame {
		return b
	}
	if redraw {
		b.ID = hw.BoardID()
	}
	b.Fingerprints = hw.Keep(b.Fingerprints)
	return b
}

// free reports whether nothing was ever promised, started or begun under this record.
func (b Record) free() bool {
	return b.Fleet == nil && !b.Born && b.Intent == (bootstrap.Intent{}) && b.Archiving == nil
}

// FleetOf returns the fleet that the board with that state directory belongs to, nil for none. It needs no lock.
func FleetOf(path string) (*profiles.Fleet, error) {
	b, err := readOptional[Record](path, boardFile)
	return b.Fleet, err
}

// RecordOf reads the board.json of a state directory; the zero Record if there is none. It needs no lock.
func RecordOf(path string) (Record, error) { return readOptional[Record](path, boardFile) }

// NewLife draws the ID of a life: 16 hex digits.
func NewLife() string {
	b := make([]byte, 8)
	rand.Read(b) // never fails (Go 1.24)
	return hex.EncodeToString(b)
}
