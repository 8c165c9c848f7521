package bootstrap

import (
	"fmt"
	"slices"

	"muster/internal/problem"
)

// etcd's own guide restores a snapshot into each member's data directory, which creates a cluster with a new ID. No plan
// names that cluster, and starting it could put a second cluster beside the fleet's (rule 1). So the boards block, and
// lead the owner to `agent recover --from`, which checks that and tells the other boards.

// ofAnotherCluster reports whether the data belongs to another cluster than the plan. During an operation such as a
// recovery, one of the two may merely be ahead of the other.
func ofAnotherCluster(s State) bool {
	d := s.Disk
	return d.State == DiskMember && d.Intent.Do == "" && d.Cluster != "" && d.Cluster != ownCluster(s)
}

// restoredByHand reports whether the data belongs to a cluster that no plan known to this board has created.
func restoredByHand(s State) bool {
	if !ofAnotherCluster(s) || slices.Contains(s.Plan.Former, s.Disk.Cluster) {
		return false
	}
	return s.Founding.Rival == nil || clusterID(s.Founding.Rival) != s.Disk.Cluster
}

func anotherClusterWhy(s State, fleets string) string {
	return fmt.Sprintf("this board's data belongs to cluster %s, but the fleet uses cluster %s", s.Disk.Cluster, fleets)
}

// staleDataRemedy asks for the voters of the fleet's cluster, unless none is offline and the data was restored by hand.
func staleDataRemedy(s State) problem.Remedy {
	s.Gone = nil
	if restoredByHand(s) && !clusterSeen(s) && len(mayHoldData(s)) == 0 {
		return problem.RestoredByHand.Remedy()
	}
	return orYield(problem.FleetsClusterSilent.Remedy())
}
