package laptop

import (
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/internal/testtier"
)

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
