package sim

import (
	"slices"

	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/internal/rollout"
)

// disk is a card: what survives a power cut.
type disk struct {
	bootstrap.Record
	id        string
	hardware  string // on which the identity was made
	drawn     int    // the network address that this had
	archiving archiving
	founding  founding.Record
	hosts     []bootstrap.MemberHost
	roster    bootstrap.Roster
	ledger    bootstrap.Ledger
	dir       *dir
	next      *dir     // of another cluster, made from dir and not in its place yet
	snapshot  *dir     // the committed log that its only snapshot holds; nil: none
	archive   []stored // the newest last
	secrets   secrets

	rollout   rollout.Record
	job       *job
	changedIn int // the boot in which root installed the new package or kernel; 0: it is not installed
	installed installed
}

// stored is an entry of an archive, with the reason beside it.
type stored struct {
	*dir
	reason bootstrap.Copy
}

// archiving is what an unfinished move to the archive will do next.
type archiving struct {
	bootstrap.Outcome
	id, hardware string
	reason       bootstrap.Copy
	plan         *founding.Plan
}

func (d *disk) copyOf() *disk {
	c := *d
	c.dir = d.dir.copyOf()
	c.archive = slices.Clone(d.archive)
	return &c
}
