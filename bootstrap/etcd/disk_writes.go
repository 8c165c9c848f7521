package etcd

import (
	"cmp"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sys/unix"
)

const (
	// writesEvery is how long the writes are watched for one figure if the configuration does not say: a card that
	// cleans itself up is slow for minutes.
	writesEvery = time.Hour
	// manyWrites are enough for the slowest one of a hundred to be more than chance.
	manyWrites = 1000
	// writeTimes is etcd's own histogram of the synced writes of its log, in seconds (v3.7.3
	// server/storage/wal/metrics.go).
	writeTimes = "etcd_disk_wal_fsync_duration_seconds"
)

// step says how many writes took no longer than a bound, in seconds.
type step struct {
	bound float64
	done  uint64
}

// writes tells, again and again, how much this server has written to the disk, and how fast that is if it was much.
type writeStats struct {
	every time.Duration
	since time.Time
	last  []step // at since
}

func newWriteStats(every time.Duration) writeStats {
	return writeStats{every: cmp.Or(every, writesEvery), since: time.Now()}
}

// blockBytes is the unit in which the kernel tells what a process has written (getrusage(2), ru_oublock).
const blockBytes = 512

// Written is how many bytes this process, and its children that have ended in whatever way, have written to disks so
// far, by the kernel's count. That includes data deleted before it reached a disk. /proc/self/io tells that apart, but
// without core dumps only root may read it.
func Written() (bytes int64) {
	for _, who := range []int{unix.RUSAGE_SELF, unix.RUSAGE_CHILDREN} {
		var used unix.Rusage
		if unix.Getrusage(who, &used) == nil {
			bytes += int64(used.Oublock) * blockBytes
		}
	}
	return bytes
}

func (w *writeStats) look(r *reporter) {
	now := time.Now()
	if now.Sub(w.since) < w.every {
		return
	}
	next := writeStats{w.every, now, histogram(prometheus.DefaultGatherer, writeTimes)}
	r.say(message{Event: EventDisk, Used: slowest(w.last, next.last), Written: Written()})
	*w = next
}

// histogram is one of a process's metrics; nil: it has none of that name.
func histogram(from prometheus.Gatherer, name string) (steps []step) {
	// What could be gathered comes also with an error.
	all, _ := from.Gather()
	for _, family := range all {
		if family.GetName() != name || len(family.GetMetric()) != 1 {
			continue
		}
		h := family.GetMetric()[0].GetHistogram()
		for _, b := range h.GetBucket() {
			steps = append(steps, step{b.GetUpperBound(), b.GetCumulativeCount()})
		}
		return append(steps, step{math.Inf(1), h.GetSampleCount()})
	}
	return nil
}

// slowest is the first bound in ms within which 99 of 100 writes between two states of a histogram were done, the last
// one where more took longer; 0: there were too few.
func slowest(before, after []step) int {
	since := func(i int) uint64 {
		if i < len(before) {
			return after[i].done - before[i].done
		}
		return after[i].done
	}
	last := len(after) - 1
	if last < 1 || since(last) < manyWrites {
		return 0
	}
	i := 0
	for i < last-1 && since(i)*100 < since(last)*99 {
		i++
	}
	return int(math.Ceil(after[i].bound * 1000))
}
