package statedir

import (
	"errors"
	"io/fs"

	"muster/bootstrap"
	"muster/profiles"
)

const departuresFileName = "departures.json"

// Departures lists the boards that have left a fleet or are forgotten.
type Departures struct {
	Fleet  profiles.Fleet       `json:"fleet"` // this board may join another one
	Boards bootstrap.Departures `json:"boards"`
}

// Departures reads the list. A missing file is an empty list.
func (d *Dir) Departures() (Departures, error) {
	var list Departures
	if err := d.read(departuresFileName, &list); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Departures{}, err
	}
	return list, nil
}

// KeepDepartures writes the list.
func (d *Dir) KeepDepartures(list Departures) error { return d.write(departuresFileName, list) }
