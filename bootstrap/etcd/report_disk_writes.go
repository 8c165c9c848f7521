package etcd

import (
	"cmp"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sys/unix"
)

const (
	// writesEvery is the default length of one measuring period. It is long because a card's internal garbage
	// collection can slow it down for minutes.
	writesEvery = time.Hour
	// manyWrites is the number of writes needed for a meaningful 99th percentile.
	manyWrites = 1000
	// writeTimes names etcd's histogram of WAL fsync durations, in seconds (v3.7.5 server/storage/wal/metrics.go).
	writeTimes = "etcd_disk_wal_fsync_duration_seconds"
)

// histogramBucket is a cumulative histogram bucket: done writes took at most bound seconds.
type histogramBucket struct {
	bound float64
	done  uint64
}

// writeStats periodically reports how many bytes this server has written and, after enough writes, their latency.
type writeStats struct {
	every time.Duration
	since time.Time
	last  []histogramBucket // at since
}

func newWriteStats(every time.Duration) writeStats {
	return writeStats{every: cmp.Or(every, writesEvery), since: time.Now()}
}

// blockBytes is the unit of ru_oublock (getrusage(2)).
const blockBytes = 512

// Written returns how many bytes this process and its exited children have written to disks, by the kernel's count. The
// count includes data deleted before it reached a disk. /proc/self/io would separate that, but with core dumps disabled
// only root may read it.
func Written() (bytes int64) {
	for _, who := range []int{unix.RUSAGE_SELF, unix.RUSAGE_CHILDREN} {
		var used unix.Rusage
		if unix.Getrusage(who, &used) == nil {
			bytes += int64(used.Oublock) * blockBytes
		}
	}
	return bytes
}

func (w *writeStats) poll(r *reporter) {
	now := time.Now()
	if now.Sub(w.since) < w.every {
		return
	}
	next := writeStats{w.every, now, histogram(prometheus.DefaultGatherer, writeTimes)}
	r.send(message{Event: EventDisk, Used: percentile99(w.last, next.last), Written: Written()})
	*w = next
}

// histogram returns the buckets of the named metric, or nil if there is no such metric.
func histogram(from prometheus.Gatherer, name string) (steps []histogramBucket) {
	// Gather returns partial results along with an error.
	all, _ := from.Gather()
	for _, family := range all {
		if family.GetName() != name || len(family.GetMetric()) != 1 {
			continue
		}
		h := family.GetMetric()[0].GetHistogram()
		for _, b := range h.GetBucket() {
			steps = append(steps, histogramBucket{b.GetUpperBound(), b.GetCumulativeCount()})
		}
		return append(steps, histogramBucket{math.Inf(1), h.GetSampleCount()})
	}
	return nil
}

// percentile99 returns the 99th percentile, in ms, of the writes between two states of a histogram. The result is a
// bucket bound, at most the last finite one. It is 0 if there were too few writes.
func percentile99(before, after []histogramBucket) int {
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
