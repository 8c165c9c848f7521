package etcd

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"golang.org/x/sys/unix"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/datafile"
	"muster/bootstrap/etcd/internal/embedded"
)

const (
	// spaceSteps is the resolution of reports: a size must move by this part of the quota to be told at once.
	spaceSteps = 64
	// spaceEvery is how often the revision and the free disk space of a sizable database are looked at.
	spaceEvery = 5 * time.Second
	// pollOverdue is how long after a poll the next one is missing.
	pollOverdue = pollFollower + pollEvery
)

// spaceWatch reports the size of the server's database, changes of its alarms, and a defragmentation. A burst fills a
// small quota within a second, and the agent's own polls are seconds apart.
//
// A defragmentation locks the database, and so stops the polls (v3.7.5 server/storage/backend/backend.go, defrag). A
// timer that each poll puts off then searches for the copy.
type spaceWatch struct {
	dir     string
	quota   int64
	pages   *pageSizeGuard
	overdue *time.Timer
	busy    atomic.Bool // a defragmentation was reported

	reported bootstrap.LocalSpace
	alarms   int
	at       time.Time
}

func newSpaceWatch(dir string, quota int64, pages *pageSizeGuard, r *reporter) *spaceWatch {
	w := &spaceWatch{dir: dir, quota: quota, pages: pages}
	w.overdue = time.AfterFunc(math.MaxInt64, func() {
		if !copyExists(dir) {
			w.overdue.Reset(pollOverdue)
			return
		}
		r.send(message{Event: EventDefragmenting})
		w.busy.Store(true) // after the report, so that a later poll revokes it
	})
	return w
}

// poll reports news. counted says that a new count of keys or revisions was reported, which needs its revision.
func (w *spaceWatch) poll(s *etcdserver.EtcdServer, r *reporter, counted bool) {
	w.overdue.Reset(pollOverdue)
	embedded.Attached(s, func() { w.measure(s, r, counted) })
}

func (w *spaceWatch) measure(s *etcdserver.EtcdServer, r *reporter, counted bool) {
	file, alarms := s.Backend(), len(s.Alarms())
	now := bootstrap.LocalSpace{Member: s.MemberID().String(), Size: file.Size(),
		InUse: file.SizeInUse(), Quota: w.quota, Headroom: s.Cfg.QuotaBackendBytes - w.quota,
		DefragmentAtStart: w.pages.refused.Load()}
	step := max(now.Quota/spaceSteps, 1)
	news := w.busy.Swap(false) || counted || w.at.IsZero() || alarms != w.alarms ||
		now.DefragmentAtStart != w.reported.DefragmentAtStart || now.Size/step != w.reported.Size/step ||
		max(now.InUse-w.reported.InUse, w.reported.InUse-now.InUse) >= step
	if !news && (!now.Sizable() || time.Since(w.at) < spaceEvery) {
		return
	}
	now.Revision, now.DiskFree = s.KV().Rev(), diskFree(w.dir)
	if news || now != w.reported {
		r.send(message{Event: EventSpace, Space: now, Alarmed: alarms+w.alarms > 0})
	}
	w.reported, w.alarms, w.at = now, alarms, time.Now()
}

// diskFree returns the free bytes, in whole MiB so that a report is not always new; at least 1, and 0 if unknown.
func diskFree(dir string) int64 {
	var disk unix.Statfs_t
	if unix.Statfs(dir, &disk) != nil {
		return 0
	}
	return max(int64(disk.Bavail)*int64(disk.Bsize)>>20<<20, 1)
}

// copyExists reports whether a defragmentation is writing its copy. dropPartialCopies has removed leftovers.
func copyExists(dir string) bool {
	files, _ := os.ReadDir(filepath.Dir(DatabasePath(dir))) // unreadable: no excuse for silence
	return slices.ContainsFunc(files, func(f os.DirEntry) bool {
		return strings.HasPrefix(f.Name(), datafile.DefragmentedPrefix)
	})
}
