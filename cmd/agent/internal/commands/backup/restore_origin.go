package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// provenance is what Muster can tell about the source of a restore. The zero value means this fleet's own data.
type provenance struct {
	foreign bool   // the source is a snapshot of another fleet
	doubt   string // why the source is not known to be this fleet's
}

// checkOrigin refuses another fleet's snapshot, unless how allows it, and warns of data whose origin is unknown. It
// reports whether the snapshot is another fleet's. The command compares the origins itself, so that the refusal does not
// depend on the board's version.
func (g *Group) checkOrigin(ctx context.Context, how control.Restoring) (foreign bool, err error) {
	if how.FromHistory() {
		return false, nil
	}
	p, err := g.findProvenance(ctx, how.Snapshot())
	switch {
	case err != nil:
		return false, err
	case p.foreign && !how.OtherFleet:
		return true, exit.Refuse(p.doubt, problem.RestoreOtherFleet.Remedy())
	case p.doubt != "":
		g.Note("warning: " + p.doubt)
	}
	return p.foreign, nil
}

// findProvenance compares a snapshot or an archive entry of the board with the fleet. It returns the zero value for a
// name that the board does not have, which the restore itself reports.
func (g *Group) findProvenance(ctx context.Context, name string) (provenance, error) {
	source, found, err := g.findSource(ctx, name)
	if err != nil || !found {
		return provenance{}, err
	}
	var now control.Origin
	if source.Origin != nil || source.Cluster != "" {
		if now, err = g.fleetOrigin(ctx); err != nil {
			return provenance{}, err
		}
	}
	return provenanceOf(source, now), nil
}

func (g *Group) findSource(ctx context.Context, name string) (source control.Snapshot, found bool, err error) {
	list, err := g.Client().Ask(ctx, control.GetSnapshots)
	if err != nil {
		return source, false, err
	}
	if i := slices.IndexFunc(list.Here, func(s control.Snapshot) bool { return s.Name == name }); i >= 0 {
		return list.Here[i], true, nil
	}
	archive, _ := g.Client().Ask(ctx, control.GetArchive) // a laptop may not read it, and the restore then says so
	if i := slices.IndexFunc(archive, func(a control.ArchiveEntry) bool { return a.Name == name }); i >= 0 {
		return control.Snapshot{Cluster: archive[i].Cluster}, true, nil
	}
	return source, false, nil
}

// fleetOrigin returns what a snapshot taken now would say about its fleet.
func (g *Group) fleetOrigin(ctx context.Context) (now control.Origin, err error) {
	access, err := g.Client().Ask(ctx, control.GetAccess)
	if err != nil {
		return now, err
	}
	if json.Unmarshal(access.Manifest, &now) != nil {
		return now, problem.RestoreNeedsCluster.Remedy().For(errors.New("cannot check where the data comes from, " +
			"because the board has not reported the fleet's history"))
	}
	return now, nil
}

// provenanceOf compares the source of a restore with the fleet that now describes.
func provenanceOf(source control.Snapshot, now control.Origin) provenance {
	const unknown = "Muster cannot tell whether this data comes from this fleet, because "
	o := source.Origin
	switch {
	case now.DescendsFrom(source.Cluster):
		return provenance{}
	case o == nil && source.Cluster != "":
		// Such as the archive entry of a board that has given up a second cluster of this fleet.
		return provenance{doubt: fmt.Sprintf("this data comes from cluster %s, which is neither the fleet's current "+
			"cluster nor one that it was recovered from", source.Cluster)}
	case o == nil:
		return provenance{doubt: unknown + "it does not name its origin. Snapshots that were saved with plain " +
			"etcdctl never do"}
	case o.Fleet == "":
		return provenance{doubt: unknown + "a newer version of Muster wrote it"}
	case o.Fleet != now.Fleet:
		return provenance{foreign: true, doubt: fmt.Sprintf("this snapshot comes from another fleet: it was taken in "+
			"fleet %q, and this is fleet %q", o.Fleet, now.Fleet)}
	case now.Recognizes(*o):
		return provenance{}
	}
	return provenance{foreign: true, doubt: fmt.Sprintf("this snapshot comes from another fleet that is also named "+
		"%q, or from before this fleet was set up again with a new secret. Neither its cluster nor its secret is "+
		"known here", o.Fleet)}
}
