package snapshots

import (
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// A board keeps the newest snapshots, and of the older ones fewer and fewer. They are counted, not dated. With four a
// day these are a day, a week, and four weeks.
var steps = []struct {
	every uint64 // of so many snapshots one counts
	keep  int
}{{1, 4}, {4, 7}, {28, 4}}

// thin removes what surplus names, of the cluster that was just read.
func (s *Store) prune(cluster string) error {
	var disk unix.Statfs_t
	if err := unix.Statfs(s.dir, &disk); err != nil {
		return fmt.Errorf("size of the disk: %w", err)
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

// surplus returns which snapshots of a cluster to remove, by their index in a list that begins with the newest. These
// are the ones that no step keeps, then older ones until the rest fits into share bytes (0: no limit). The newest and
// the newest verified one stay, and the newest one that an older minor version of etcd wrote, because that version
// cannot read the later ones. So do those of another or an unknown cluster: only the owner knows if they are needed.
func surplus(list []control.Snapshot, cluster string, share int64) []int {
	if cluster == "" {
		return nil
	}
	first := func(is func(control.Snapshot) bool) int {
		return slices.IndexFunc(list, func(s control.Snapshot) bool { return s.Cluster == cluster && is(s) })
	}
	newest := first(func(control.Snapshot) bool { return true })
	stay := []int{newest, first(control.Snapshot.Verified), first(func(s control.Snapshot) bool {
		return s.Etcd != "" && etcd.Minor(s.Etcd) < etcd.Minor(list[newest].Etcd)
	})}
	var gone []int
	kept, sum := make([]int, len(steps)), int64(0)
	for i, s := range list {
		stays := s.Cluster != cluster || slices.Contains(stay, i)
		for j, step := range steps {
			if s.Cluster == cluster && kept[j] < step.keep && counts(s.Name, step.every) {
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

// counts reports whether a snapshot is one of so many. The first one ever is.
func counts(name string, every uint64) bool { return number(name)%every == 1%every }

// ForLong reports whether a snapshot is one of those that are kept for the longest time.
func ForLong(s control.Snapshot) bool { return counts(s.Name, steps[len(steps)-1].every) }
