package statedir

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	"muster/bootstrap"
	"muster/internal/linux"
	"muster/internal/problem"
)

const (
	// What is measured is what etcd does for a put: a write of the size of a small
	// entry, and fdatasync(2), as its documentation measures disks too.
	syncSize   = 2 << 10
	syncWrites = 30
	// syncMost bounds one pass on a slow card.
	syncMost = time.Second
	// A disk that seems slow is measured again, so often at most, and the best pass
	// counts: while a board boots or is installed its disk is busy, and one late
	// write of thirty would set the raft timing of the whole fleet.
	syncPasses = 3
	// busyHours is in how many hours with many writes a disk must have been slow to count as slow.
	busyHours = 6
)

// DiskSpeed is disk.json: how long a synced write took on this disk before etcd
// ran there for the first time.
type DiskSpeed struct {
	P50    float64 `json:"fsync_p50_ms"`
	P99    float64 `json:"fsync_p99_ms"`
	Writes int     `json:"writes"`
	// Hours has, for the last hours in which this board's member wrote much, the time in ms within which 99 of 100
	// writes were on the disk. The latest comes first; 0: there were not so many such hours yet.
	Hours [busyHours]int `json:"busy_p99_ms,omitzero"`
}

// Used is the best of Hours; 0: not known. A quiet cluster may have no busy hour for months, so a single one would
// count for as long, even if the board was being upgraded just then.
func (d DiskSpeed) Used() int { return slices.Min(d.Hours[:]) }

// DiskSpeed reads what was measured, or measures it. It is the zero value if that
// is not possible.
func (d *Dir) DiskSpeed() (DiskSpeed, error) {
	var s DiskSpeed
	if err := d.read("disk.json", &s); err == nil && s.Writes > 0 {
		return s, nil
	}
	s, err := bestOf(func() ([]time.Duration, error) { return syncTimes(d.Path("disk.tmp")) })
	if err != nil {
		return DiskSpeed{}, fmt.Errorf("cannot measure the disk's speed: %w", err)
	}
	return s, d.write("disk.json", s)
}

// KeepUsed writes down how fast the disk was under etcd in a busy hour.
func (d *Dir) KeepUsed(s *DiskSpeed, ms int) error {
	next := *s
	copy(next.Hours[1:], s.Hours[:])
	if next.Hours[0] = ms; next == *s {
		return nil
	}
	if err := d.write("disk.json", next); err != nil {
		return err
	}
	*s = next
	return nil
}

// bestOf measures until a pass is not slow, or syncPasses times.
func bestOf(pass func() ([]time.Duration, error)) (best DiskSpeed, err error) {
	for n := 0; n < syncPasses && (n == 0 || best.P99 >= bootstrap.SlowDisk); n++ {
		took, err := pass()
		if err != nil {
			return DiskSpeed{}, err
		}
		if d := speedOf(took); n == 0 || d.P99 < best.P99 {
			best = d
		}
	}
	return best, nil
}

// syncTimes writes into a new file, which it removes again, until it has been done
// often or long enough; at least once.
func syncTimes(path string) (took []time.Duration, err error) {
	// Left over by a power cut, or a link that would have another file written over.
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(path)) }()
	block := make([]byte, syncSize)
	for begun := time.Now(); len(took) < syncWrites && (len(took) == 0 || time.Since(begun) < syncMost); {
		before := time.Now()
		if _, err := f.Write(block); err != nil {
			return nil, err
		}
		if err := linux.SyncData(f); err != nil {
			return nil, err
		}
		took = append(took, time.Since(before))
	}
	return took, nil
}

// speedOf gives the quantiles of measured writes, of which there must be one.
func speedOf(took []time.Duration) DiskSpeed {
	took = slices.Sorted(slices.Values(took))
	// The first at or above which so many percent lie.
	at := func(percent int) float64 {
		n := (len(took)*percent + 99) / 100
		return math.Round(float64(took[max(n, 1)-1])/1e4) / 100
	}
	return DiskSpeed{P50: at(50), P99: at(99), Writes: len(took)}
}

// Warning is what an owner should know of the disk, or "".
func (d DiskSpeed) Warning() string { return d.Problem().Text() }

// Problem is the warning with its fields.
func (d DiskSpeed) Problem() problem.Problem {
	if d.P99 < bootstrap.SlowDisk {
		return problem.Problem{}
	}
	return problem.DiskSlow.Found(fmt.Sprintf("this board's disk is slow: a write with fsync took up to %.0f ms", d.P99))
}

// Published is the time for the gossip metadata, in whole milliseconds; 0: not known.
func (d DiskSpeed) Published() int {
	if d.Writes == 0 {
		return 0
	}
	return min(max(int(math.Ceil(d.P99)), 1), mostPublished)
}

// mostPublished bounds the published time, because the gossip metadata has little room.
const mostPublished = 9999
