package statedir

import "muster/bootstrap"

const rosterFile = "members.json"

// Roster reads the last member list; the zero value if there is none.
func (d *Dir) Roster() (bootstrap.Roster, error) {
	return readOptional[bootstrap.Roster](d.path, rosterFile)
}

// KeepRoster writes the last member list.
func (d *Dir) KeepRoster(r bootstrap.Roster) error { return d.write(rosterFile, r) }
