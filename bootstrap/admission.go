package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
)

// KeptSnapshot is a snapshot in this board's store.
type KeptSnapshot struct {
	Name     string
	Cluster  string // "": not known
	Revision int64
	Verified bool // its hash matched that of the voters
	Readable bool // its record could be read
}

// OrderWaits reports whether an order must be put off, because this board has not finished looking for its peers.
func OrderWaits(s State, o Order) bool {
	return (o == OrderClaim || o == OrderRotate || o == OrderExpel) && StillLooks(s)
}

// OrderRefusal says why this board must not take an order now, or "". An order to recover is described by
// s.Succession; kept are this board's snapshots, newest first.
func OrderRefusal(s State, o Order, kept []KeptSnapshot) string {
	switch o {
	case OrderLeave:
		return LeaveRefusal(s)
	case OrderYield:
		return YieldRefusal(s)
	case OrderClaim:
		return cmp.Or(BacklogRefusal(s), ClaimRefusal(s))
	case OrderRecover:
		return cmp.Or(snapshotRefusal(s, kept), RecoverRefusal(s))
	}
	return ""
}

// snapshotRefusal says why the snapshot s.From must not become the new cluster, or "": it is missing, of another fleet,
// or not the newest. Snapshots of a working cluster do not count against the one that is to replace that cluster.
func snapshotRefusal(s State, kept []KeptSnapshot) string {
	if s.From == "" || s.Plan == nil || ClusterWorks(s) {
		return ""
	}
	present := clusterID(s.Plan)
	for _, k := range kept {
		switch {
		case k.Name != s.From && k.Verified && k.Cluster == present:
			return "this board keeps a newer one, " + k.Name
		case k.Name != s.From:
			continue
		case !k.Readable:
			return "the record of snapshot " + k.Name + " cannot be read, so its cluster is not known"
		case k.Cluster != "" && k.Cluster != present && !slices.Contains(s.Plan.Former, k.Cluster):
			return k.Name + " is a snapshot of cluster " + k.Cluster + ", which this fleet does not have"
		}
		for _, p := range s.Peers {
			if p.Alive && p.Snapshot > k.Revision {
				return fmt.Sprintf("%s keeps a newer one, of revision %d: run `agent recover --from` there",
					BoardNames(s)[p.ID], p.Snapshot)
			}
		}
		return ""
	}
	return "this board keeps no snapshot " + s.From
}

// RecoversByProfile reports whether this board orders a recovery in the owner's name (`heal.recover: proven`). Every
// surviving board does, and the one with the newest data carries the order out once.
func RecoversByProfile(s State) bool { return s.Want.RecoverProven && LostForGood(s) }
