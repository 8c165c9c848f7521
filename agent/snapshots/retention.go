package snapshots

import (
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// steps is the retention policy: the newest 4 snapshots, then every 4th (up to 7), then every 28th (up to 4). At four
// snapshots a day these cover a day, a week and four weeks. Snapshots are chosen by number, not by date, because a
// board without a clock battery starts in 1970.
var steps = []struct {
	every uint64 // every nth snapshot qualifies
	keep  int
}{{1, 4}, {4, 7}, {28, 4}}

// prune applies the retention policy to a cluster's snapshots, with an eighth of the disk as their budget.
func (s *Store) prune(cluster string) error {
	var disk unix.Statfs_t
	if err := unix.Statfs(s.dir, &disk); err != nil {
		return fmt.Errorf("cannot remove old snapshots: cannot read the size of the disk: %w", err)
	}
	list, err := s.List()
	if err != nil {
		return err
	}
	for _, i := range surplus(list, cluster, int64(disk.Blocks)*int64(disk.Bsize)/8) {
		err = errors.Join(err, s.remove(list[i].Name))
	}
	return err
}

// surplus returns the indexes of the cluster's snapshots to remove; list is sorted newest first. It selects those that
// no step retains, then older ones until the rest fits into share bytes (0: no limit).
//
// It always spares the newest snapshot, the newest verified one, and the newest one written by an older minor version
// of etcd, because that version cannot read later ones. An extra snapshot never displaces the last scheduled one, because
// a revocation may follow the very damage that the owner wants to undo. Snapshots of another or an unknown cluster are
// spared too: only the owner knows whether they are needed.
func surplus(list []control.Snapshot, cluster string, share int64) []int {
	if cluster == "" {
		return nil
	}
	first := func(is func(control.Snapshot) bool) int {
		return slices.IndexFunc(list, func(s control.Snapshot) bool { return s.Cluster == cluster && is(s) })
	}
	newest := first(func(control.Snapshot) bool { return true })
	scheduled := first(func(s control.Snapshot) bool { return !s.Extra })
	stay := []int{newest, scheduled, first(control.Snapshot.Verified), first(func(s control.Snapshot) bool {
		return s.Etcd != "" && etcd.Minor(s.Etcd) < etcd.Minor(list[newest].Etcd)
	})}
	var gone []int
	kept, sum := make([]int, len(steps)), int64(0)
	for i, s := range list {
		stays := s.Cluster != cluster || slices.Contains(stay, i)
		for j, step := range steps {
			if s.Cluster == cluster && kept[j] < step.keep && counts(s, step.every) {
				kept[j]++
				stays = stays || share <= 0 || sum+s.Packed <= share
			}
		}
		if stays {
			sum += s.Packed
		} else {
			gone = append(gone, i)
		}
	}
	return gone
}

// counts reports whether a snapshot is an every-th one, counting from the first ever taken. Extra snapshots are left
// out, so that they do not shorten the period that the others cover.
func counts(s control.Snapshot, every uint64) bool {
	return !s.Extra && (number(s.Name)-s.ExtrasBefore)%every == 1%every
}

// ForLong reports whether a snapshot belongs to the longest retention step.
func ForLong(s control.Snapshot) bool { return counts(s, steps[len(steps)-1].every) }
