package snapshots

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// step is one part of the retention policy.
type step struct {
	every uint64 // every nth snapshot of a kind qualifies
	keep  int
}

// steps is the retention policy: the newest 4 snapshots, then every 4th (up to 7), then every 28th (up to 4). At four
// snapshots a day these cover a day, a week and four weeks. Snapshots are chosen by number, not by date, because a
// board without a clock battery starts in 1970.
var steps = []step{{1, 4}, {4, 7}, {28, 4}}

// stepsOf returns the policy for one kind. Safety snapshots are no history, so only the newest ones stay.
func stepsOf(kind control.SnapshotKind) []step {
	if kind == control.SnapshotSafety {
		return steps[:1]
	}
	return steps
}

// prune applies the retention policy, with an eighth of the disk as the budget of the present cluster. It spares the
// snapshots that inUse names.
func (s *Store) prune(cluster string, inUse ...string) error {
	var disk unix.Statfs_t
	if err := unix.Statfs(s.dir, &disk); err != nil {
		return fmt.Errorf("cannot remove old snapshots: cannot read the size of the disk: %w", err)
	}
	list, err := s.List()
	if err != nil {
		return err
	}
	for _, i := range surplus(list, cluster, int64(disk.Blocks)*int64(disk.Bsize)/8) {
		if !slices.Contains(inUse, list[i].Name) {
			err = errors.Join(err, s.remove(list[i].Name))
		}
	}
	return err
}

// surplus returns the sorted indexes of the snapshots to remove; list is sorted newest first. cluster is the present one,
// and share its budget in bytes (0: no limit). Snapshots of an unknown cluster, such as imported ones, always stay.
func surplus(list []control.Snapshot, cluster string, share int64) []int {
	if cluster == "" {
		return nil
	}
	if share <= 0 {
		share = math.MaxInt64
	}
	return slices.Sorted(slices.Values(append(surplusOf(list, cluster, share), surplusBefore(list, cluster, share)...)))
}

// surplusOf selects those of a cluster's snapshots that no step retains, and then more until the rest fits into share.
// The scheduled snapshots and the newest of each other kind get their part of it first.
func surplusOf(list []control.Snapshot, cluster string, share int64) (gone []int) {
	var first, second []int
	essential, kept := essentials(list, cluster), map[control.SnapshotKind][]int{}
	for i, s := range list {
		if s.Cluster != cluster {
			continue
		}
		newestOfKind := kept[s.Kind] == nil
		if newestOfKind {
			kept[s.Kind] = make([]int, len(steps))
		}
		retained := false
		for j, step := range stepsOf(s.Kind) {
			if kept[s.Kind][j] < step.keep && counts(s, step.every) {
				kept[s.Kind][j]++
				retained = true
			}
		}
		switch {
		case slices.Contains(essential, i), retained && (s.Scheduled() || newestOfKind):
			first = append(first, i)
		case retained:
			second = append(second, i)
		default:
			gone = append(gone, i)
		}
	}
	return append(gone, overBudget(list, append(first, second...), essential, share)...)
}

// surplusBefore selects snapshots of earlier clusters, which would otherwise fill the disk after many recoveries. They
// have a budget of their own. Those of the previous cluster all stay, because its recovery may have been a mistake.
func surplusBefore(list []control.Snapshot, cluster string, share int64) []int {
	var clusters []string
	var earlier, essential []int
	for i, s := range list {
		if s.Cluster == "" || s.Cluster == cluster {
			continue
		}
		if !slices.Contains(clusters, s.Cluster) {
			clusters = append(clusters, s.Cluster)
			essential = append(essential, essentials(list, s.Cluster)...)
		}
		if s.Cluster != clusters[0] {
			earlier = append(earlier, i)
		}
	}
	return overBudget(list, earlier, essential, share)
}

// essentials returns the indexes of a cluster's snapshots that are never pruned; -1 stands for one that does not exist.
//
// The newest has the present revocations and settings. The newest scheduled one stays beside it, because a revocation
// may follow the very damage that the owner wants to undo. A recovery needs the newest verified one, and a downgrade the
// newest of an older minor version of etcd, which cannot read later ones.
func essentials(list []control.Snapshot, cluster string) []int {
	first := func(is func(control.Snapshot) bool) int {
		return slices.IndexFunc(list, func(s control.Snapshot) bool { return s.Cluster == cluster && is(s) })
	}
	newest := first(func(control.Snapshot) bool { return true })
	return []int{newest, first(control.Snapshot.Scheduled), first(control.Snapshot.Verified),
		first(func(s control.Snapshot) bool {
			return s.Etcd != "" && etcd.Minor(s.Etcd) < etcd.Minor(list[newest].Etcd)
		})}
}

// overBudget fills share with the candidates in their order, and returns those that do not fit and are not essential.
func overBudget(list []control.Snapshot, candidates, essential []int, share int64) (gone []int) {
	for _, i := range candidates {
		if list[i].Packed > share && !slices.Contains(essential, i) {
			gone = append(gone, i)
			continue
		}
		share -= list[i].Packed
	}
	return gone
}

// serial returns the number of a snapshot among those of its kind. Versions up to 0.5.0 stored none.
func serial(s control.Snapshot) uint64 { return cmp.Or(s.Serial, number(s.Name)-s.ExtrasBefore) }

// numbered reports whether a snapshot counts for the retention policy.
func numbered(s control.Snapshot) bool { return s.Cluster != "" && !s.Extra }

// nextSerial returns [control.Snapshot.Serial] for a snapshot that is added to list.
func nextSerial(list []control.Snapshot, next control.Snapshot) uint64 {
	if !numbered(next) {
		return 0
	}
	for _, s := range list {
		if numbered(s) && s.Kind == next.Kind {
			return serial(s) + 1
		}
	}
	return 1
}

// counts reports whether a snapshot is an every-th one of its kind, counting from the first ever taken.
func counts(s control.Snapshot, every uint64) bool { return numbered(s) && serial(s)%every == 1%every }

// ForLong reports whether a snapshot belongs to the longest retention step.
func ForLong(s control.Snapshot) bool { return counts(s, steps[len(steps)-1].every) }
