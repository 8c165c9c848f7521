package etcd

import (
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"golang.org/x/sys/unix"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/embedded"
)

// Each report changes the board's gossip metadata, which wakes all boards. So a member that catches up quickly makes
// none, and a slow one makes few.
const (
	catchUpAfter = 3 * time.Second
	catchUpEvery = 10 * time.Second
)

// etcd writes an incoming database to a file with this prefix, and renames it to one with this suffix when it is whole
// (v3.7.5 server/etcdserver/api/snap/db.go, SaveDBFrom).
const (
	incomingPrefix = "tmp"
	receivedSuffix = ".snap.db"
)

// copyFile is a database that is being received, or waits to be opened. The zero value means none.
type copyFile struct {
	name string
	size int64
}

// lag is one sample of a server.
type lag struct {
	file     copyFile
	applied  uint64
	pending  bool   // something that is committed is not applied yet
	starting bool   // it has a leader and serves no clients yet
	read     uint64 // KiB that the process has read from disks
}

// catchUpWatch reports how far a member that lags has come.
type catchUpWatch struct {
	dir        string
	file       copyFile
	copying    bool      // a database has been arriving, and nothing was applied since
	applied    uint64    // when that database last grew
	since      time.Time // since when the member has been in any stage
	reported   bootstrap.CatchUp
	reportedAt time.Time
}

func (w *catchUpWatch) poll(s *etcdserver.EtcdServer, r *reporter) {
	l := lag{applied: s.AppliedIndex(), pending: !embedded.IsClosed(s.ApplyWaitCommit()),
		starting: s.Leader() != 0 && s.Leader() != s.MemberID() && !embedded.IsClosed(s.ReadyNotify())}
	if s.Leader() != s.MemberID() {
		l.file = newestCopy(w.dir)
	}
	var used unix.Rusage
	if w.copying && unix.Getrusage(unix.RUSAGE_SELF, &used) == nil {
		l.read = uint64(used.Inblock) * blockBytes >> 10
	}
	if c, due := w.observe(time.Now(), l); due {
		r.send(message{Event: EventCatchUp, CatchUp: c})
	}
}

// observe takes one sample, and returns a report if one is due.
func (w *catchUpWatch) observe(now time.Time, l lag) (c bootstrap.CatchUp, due bool) {
	c = w.stage(l)
	if c.Stage == bootstrap.StageNone || w.since.IsZero() {
		w.since = now
	}
	switch {
	case c == w.reported,
		w.reported.Stage == bootstrap.StageNone && now.Sub(w.since) < catchUpAfter,
		w.reported.Stage == c.Stage && now.Sub(w.reportedAt) < catchUpEvery:
		return bootstrap.CatchUp{}, false
	}
	w.reported, w.reportedAt = c, now
	return c, true
}

// stage tells what the member does. A file counts only once it has grown: one whose sender has lost its power stays
// for minutes, while the member may follow another leader.
func (w *catchUpWatch) stage(l lag) bootstrap.CatchUp {
	switch {
	case l.file.name == w.file.name && l.file.size > w.file.size:
		w.copying, w.applied = true, l.applied
	case l.applied != w.applied, l.file == copyFile{} && !l.pending:
		w.copying = false
	}
	w.file = l.file
	switch {
	case w.copying && l.pending:
		return bootstrap.CatchUp{Stage: bootstrap.StageOpening, Done: l.read}
	case w.copying:
		return bootstrap.CatchUp{Stage: bootstrap.StageReceiving, Done: uint64(l.file.size) >> 10}
	case l.starting:
		return bootstrap.CatchUp{Stage: bootstrap.StageReplaying, Done: l.applied}
	}
	return bootstrap.CatchUp{}
}

// newestCopy returns the incoming database that was written last. An unreadable directory has none.
func newestCopy(data string) (newest copyFile) {
	entries, _ := os.ReadDir(datadir.ToSnapDir(data))
	var written time.Time
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), incomingPrefix) && !strings.HasSuffix(e.Name(), receivedSuffix) {
			continue
		}
		if info, err := e.Info(); err == nil && info.ModTime().After(written) {
			newest, written = copyFile{e.Name(), info.Size()}, info.ModTime()
		}
	}
	return newest
}
