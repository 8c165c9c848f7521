package etcd

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.uber.org/zap"

	"muster/bootstrap/etcd/internal/datafile"
	"muster/bootstrap/etcd/internal/embedded"
)

// defragmentSignal asks a child to defragment. A learner refuses that request from clients.
const defragmentSignal = syscall.SIGUSR1

// Defragment has the child defragment its database, and does not wait for it.
func (c *Child) Defragment() error { return c.cmd.Process.Signal(defragmentSignal) }

// defragmentOnRequest serves [Child.Defragment] until ctx ends.
func defragmentOnRequest(ctx context.Context, s *etcdserver.EtcdServer, pages *pageSizeGuard, lg *zap.Logger) {
	asked := make(chan os.Signal, 1)
	signal.Notify(asked, defragmentSignal)
	for {
		select {
		case <-ctx.Done():
			return
		case <-asked:
		}
		embedded.Attached(s, func() {
			proceed, err := pages.admit(s)
			if proceed {
				err = s.Defragment()
			}
			if err != nil && !errors.Is(err, errDefragmentAtStart) {
				lg.Warn("could not defragment the database on this board, so its unused space was not reclaimed. "+
					"Check that the disk has room for a second copy of the database", zap.Error(err))
			}
		})
		select {
		case <-asked: // a request during the defragmentation is fulfilled by it
		default:
		}
	}
}

// dropPartialCopies removes the databases that an earlier process was receiving or defragmenting. etcd's start removes
// neither, so each power cut during a copy would cost the card up to the size of the database.
func dropPartialCopies(data string) (err error) {
	dir := datadir.ToSnapDir(data)
	entries, _ := os.ReadDir(dir) // a new member has no such directory
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), incomingPrefix) || strings.HasPrefix(e.Name(), datafile.DefragmentedPrefix) {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	return err
}
