package backup

import (
	"context"
	"fmt"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/internal/older"
)

// warnOfVersion warns if the board that would carry out the restore deletes leased keys. A laptop uses such a board only
// if it was named, has the snapshot, or is the only choice.
func (g *Group) warnOfVersion(ctx context.Context, would control.Restored) {
	if would.Changed+would.Removed == 0 {
		return
	}
	status, err := g.Client().Status(ctx)
	if err != nil {
		g.Note("warning: cannot check whether the board's version of Muster skips keys with an active lease: " + err.Error())
		return
	}
	if b := output.Escaped(status.Board); older.RestoreDeletesLeasedKeys(b.Version) {
		g.Note(fmt.Sprintf("warning: %s runs Muster %s, whose restore also deletes or overwrites keys with an active "+
			"lease, such as locks and leader keys. To keep those keys, upgrade %[1]s first", b.Name, b.Version))
	}
}
