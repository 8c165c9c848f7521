package laptop

import (
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestLaptop_AvoidsAReadOnlyBoard lets the card of the board fail that the laptop has asked last.
func TestLaptop_AvoidsAReadOnlyBoard(t *testing.T) {
	o := ownerOf(fleet.NewWithDisks(t, 4))
	b := o.Followers[0]
	b.FailDisk()
	o.types("agent etcdctl $P put key value --endpoints "+o.Leader.Address()+":2379", 0)
	o.Fleet.Await("it has noticed", o.Fleet.Pick(b.Index), outside.InState("disk/read-only"))
	o.types("agent cert issue web --out web $P"+asking(b), 1, b.Hostname+": ", "read-only file system")
	for _, command := range []string{"cert issue web --out web", "snapshot save", "delete key --yes"} {
		o.types("agent snapshot list $P"+asking(b), 0)
		o.types("agent "+command+" $P", 0, b.Hostname+" has a full or failing disk, asking ")
	}
}

// TestLaptop_AvoidsAnIdleStandbysDisk does not wait until the board has tried a write of its own.
func TestLaptop_AvoidsAnIdleStandbysDisk(t *testing.T) {
	testtier.Extended(t)
	o := ownerOf(fleet.NewWithDisks(t, 6))
	for i, spoil := range []func(*boards.Board){(*boards.Board).FillDisk, (*boards.Board).FailDisk} {
		b := o.Standbys[i]
		o.types("agent snapshot list $P"+asking(b), 0)
		spoil(b)
		o.types("agent snapshot save $P", 0, b.Hostname+" has a full or failing disk, asking ")
	}
}
