package agent

import (
	"cmp"
	"context"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// rescueDatabase saves the database of damaged data as a snapshot, if a recovery may need it. It blocks the loop, like
// all work on a stopped database. A failure does not keep the data from the archive, because the database itself may
// be what is damaged. Only the end of ctx is an error, so that the owner can repeat the command after a restart.
func (f *fleet) rescueDatabase(ctx context.Context, b *board, act bootstrap.Action) error {
	cluster := bootstrap.RescuedCluster(b.state, act)
	if cluster == "" {
		return nil
	}
	limit, _ := readTimeout(b.dir.Path("etcd")) // the copy reports a database that cannot be read
	limit *= 3                                  // the file is copied, checked and compressed
	reading, cancel := context.WithTimeoutCause(ctx, limit, errReadTimeout)
	defer cancel()
	restoreWatchdog := b.notify.Slow(limit)
	defer func() { _ = restoreWatchdog() }() // best effort: systemd may be absent
	// Unreadable data shows no version. Without one, pruning would not spare the snapshot from before an upgrade.
	version := cmp.Or(b.disk.Etcd, etcd.Version())
	snap, err := f.backups.Rescue(reading, control.Snapshot{Cluster: cluster, Etcd: version, From: b.host})
	if err != nil {
		b.log.Warn().Err(err).Msg("could not save the database in the damaged data directory as a snapshot. The " +
			"directory is still moved to the archive, but a recovery needs another board's data or an earlier " +
			"snapshot")
		return ctx.Err()
	}
	b.log.Warn().Str("snapshot", snap.Name).Int64("revision", snap.Revision).
		Msg("saved the database in the damaged data directory as a snapshot. Writes that were only in the raft log " +
			"are not included")
	// The others must hear of it before they see this board without data, because they may then recover at once.
	f.announceSnapshots(b)
	f.ledger.Spread(b.state.Peers)
	return nil
}

// announceSnapshots keeps this board's entries in the ledger in line with its snapshots.
func (f *fleet) announceSnapshots(b *board) {
	if f.backups.Listed() {
		f.ledger.Add(bootstrap.SnapshotNews(b.state, f.ledger.Read(), f.backups.Inventory()))
	}
}
