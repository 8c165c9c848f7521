package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/internal/older"
)

// warnOfOrigin warns unless the source of a restore is known to hold this fleet's data. The command compares the two
// itself, so that the warning does not depend on the board's version.
func (g *Group) warnOfOrigin(ctx context.Context, how control.Restoring) {
	if how.FromHistory() {
		return
	}
	if text := originWarning(g.findSource(ctx, how.Snapshot()), g.fleetOrigin(ctx)); text != "" {
		g.Note("warning: " + text)
	}
}

// findSource describes a snapshot or an archive entry of the board. What cannot be read stays unknown.
func (g *Group) findSource(ctx context.Context, name string) control.Snapshot {
	list, _ := g.Client().Snapshots(ctx)
	if i := slices.IndexFunc(list.Here, func(s control.Snapshot) bool { return s.Name == name }); i >= 0 {
		return list.Here[i]
	}
	archive, _ := g.Client().Archive(ctx)
	if i := slices.IndexFunc(archive, func(a control.Aside) bool { return a.Name == name }); i >= 0 {
		return control.Snapshot{Cluster: archive[i].Cluster}
	}
	return control.Snapshot{}
}

// fleetOrigin returns what a snapshot taken now would say about its fleet, or nil if the board does not tell.
func (g *Group) fleetOrigin(ctx context.Context) *control.Origin {
	access, err := g.Client().Access(ctx)
	var now control.Origin
	if err != nil || json.Unmarshal(access.Manifest, &now) != nil {
		return nil
	}
	return &now
}

// originWarning returns "" if the source holds data of the fleet that now describes.
func originWarning(source control.Snapshot, now *control.Origin) string {
	const unknown = "Muster cannot tell whether this data comes from this fleet, because "
	o := source.Origin
	switch {
	case now == nil:
		return unknown + "the board did not report the fleet's history"
	case now.DescendsFrom(source.Cluster):
		return ""
	case o == nil && source.Cluster != "":
		return fmt.Sprintf("this data comes from cluster %s, which is neither the fleet's current cluster nor one that "+
			"it was recovered from", source.Cluster)
	case o == nil:
		return unknown + "it does not name its origin. Snapshots that were saved with plain etcdctl never do"
	case o.Fleet == "":
		return unknown + "a newer version of Muster wrote it"
	case o.Fleet != now.Fleet:
		return fmt.Sprintf("this snapshot comes from another fleet: it was taken in fleet %q, and this is fleet %q",
			o.Fleet, now.Fleet)
	case now.Recognizes(*o):
		return ""
	}
	return fmt.Sprintf("this snapshot comes from another fleet that is also named %q, or from before this fleet was "+
		"set up again with a new secret. Neither its cluster nor its secret is known here", o.Fleet)
}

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
