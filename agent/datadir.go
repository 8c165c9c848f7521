package agent

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// diskRecheck is how often a board that holds because of its disk checks whether the disk was repaired.
const diskRecheck = 10 * time.Second

// slowestRead is the read rate of the slowest cards, in bytes per second.
const slowestRead = 1 << 20

// errReadTimeout means that reading a database exceeded its time limit.
var errReadTimeout = errors.New("timed out reading the database. Either the disk is not responding or the database " +
	"is damaged")

// observeWrites adds whether the disk takes writes. An agent that could not write at its start restarts once it can,
// which repeats every step that it had to leave out.
func (a *Agent) observeWrites(now time.Time, d *bootstrap.Disk) {
	h := a.board.dir.Health(now, a.etcd.WaitsForDisk())
	a.board.health, d.Unwritable, d.WriteError, d.Hangs = h, h.Fault, h.Error, h.Hangs
	if h.Mended && !a.restart.over {
		a.board.log.Info().Msg("the disk is writable again, restarting the agent")
		a.restart.over = true
	}
}

// probeAfter finds out whether the disk takes writes, if etcd ended because it did not. etcd is then started again as
// soon as that can succeed, and not at ever longer intervals.
func (b *board) probeAfter(exit *etcd.Exit) {
	if exit != nil && (exit.Fault() == bootstrap.FaultFull || exit.Fault() == bootstrap.FaultReadOnly) {
		b.dir.Probe()
	}
}

// recheckDisk rereads the data directory if that could change the decision: etcd is stopped, and the disk is the
// reason.
func (b *board) recheckDisk(now time.Time, runs bool) {
	if b.disk.Signature == bootstrap.MatchUnknown && b.disk.State == bootstrap.DiskMember {
		b.disk.Signature = b.dir.SignatureMatch(b.record)
	}
	if runs || b.health.Hangs {
		return
	}
	held := b.state.Row == bootstrap.Clone || b.state.Row == bootstrap.Damaged ||
		b.state.Row == bootstrap.DiskReadOnly || b.state.Row == bootstrap.EtcdVersion
	if b.disk.State == bootstrap.DiskUnknown || held && now.Sub(b.inspected) >= diskRecheck {
		b.inspect()
	}
}

// inspect reads the data directory of a stopped member.
func (b *board) inspect() {
	b.inspected = time.Now()
	b.disk = bootstrap.Disk{Hardware: b.hardware.Matches(b.record.Fingerprints),
		Signature: b.dir.SignatureMatch(b.record), OtherLife: b.dir.SignedInOtherLife(b.record)}
	d, err := b.inspectOffline()
	if err != nil {
		b.disk.Why, b.disk.BadSector = err.Error(), etcd.BadSector(err)
		return
	}
	if b.firstStartLeftEmptyLog(d) {
		d = etcd.Data{State: bootstrap.DiskUnborn}
	}
	b.disk.Why = d.Why
	b.disk.Cluster, b.disk.Member = d.ClusterID, d.MemberID
	b.disk.Unlogged = d.Unlogged
	b.disk.State = d.State
	b.disk.Log = d.Log
	b.disk.Etcd = d.Version
	b.disk.History = d.History
	b.setMembers(d.Members)
}

// firstStartLeftEmptyLog reports whether the first start ended before etcd wrote the initial members into its new log.
// Such a member would know no voter, so its files are discarded and the start is repeated.
func (b *board) firstStartLeftEmptyLog(d etcd.Data) bool {
	if b.record.Intent.Do != bootstrap.IntentFound || b.record.Born {
		// Only an initial member's unfinished first start may be repeated from the plan.
		return false
	}
	if d.State != bootstrap.DiskMember {
		return false
	}
	if d.InUse {
		// A running etcd has the database open, and may still write to the log.
		return false
	}
	if d.Log != (bootstrap.LogPosition{}) {
		// A member that has a term may have answered others, and must not forget that.
		return false
	}
	// A long log whose end is unknown has no log position either, but its database has the cluster's version.
	return d.Version == ""
}

func (b *board) inspectOffline() (etcd.Data, error) {
	limit, err := readTimeout(b.dir.Path("etcd"))
	if err != nil {
		return etcd.Data{}, err
	}
	ctx, cancel := context.WithTimeoutCause(context.Background(), limit, errReadTimeout)
	defer cancel()
	restoreWatchdog := b.notify.Slow(limit)
	defer func() { _ = restoreWatchdog() }() // best effort: systemd may be absent
	return b.offline().Inspect(ctx, b.dir.Path("etcd"), statedir.BesideData()...)
}

// offline returns a reader that opens stopped databases in a subprocess.
func (b *board) offline() etcd.Subprocess {
	return etcd.Subprocess{Argv: b.config.Child, Log: b.etcdLog()}
}

// etcdLog returns the logger for any etcd process. The recent log removes user data only from lines with this mark.
func (b *board) etcdLog() zerolog.Logger { return b.log.With().Str("from", "etcd").Logger() }

// setMembers records the member list stored in the local member's database.
func (b *board) setMembers(list []etcd.Member) {
	b.disk.Members = members(list)
	for _, m := range b.disk.Members {
		if m.ID == b.disk.Member && m.PeerURL != "" {
			b.disk.PeerURL = m.PeerURL
		}
	}
}

// markReaddressed persists that the peer URLs in the database and in the raft log may differ. The next start pins those
// in the database, and this board's own must be updated through the quorum.
func (b *board) markReaddressed() error {
	if b.record.Readdressed {
		return nil
	}
	next := b.record
	next.Readdressed = true
	return b.dir.Keep(&b.record, next)
}

// readdress corrects the addresses in the database of a stopped member.
func (b *board) readdress(_ context.Context, act bootstrap.Action) error {
	if err := b.markReaddressed(); err != nil {
		return err
	}
	// The whole database is read before anything in it is changed.
	limit, err := readTimeout(b.dir.Path("etcd"))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(context.Background(), limit, errReadTimeout)
	defer cancel()
	restoreWatchdog := b.notify.Slow(limit)
	n, err := b.offline().Readdress(ctx, b.dir.Path("etcd"), act.URLs)
	if err := errors.Join(err, restoreWatchdog()); err != nil {
		return err
	}
	b.log.Info().Str("state", string(act.Row)).Int("members", n).
		Msg("updated the members' addresses in the database while etcd was stopped")
	b.inspect()
	return nil
}

// confirmAddress clears what markReaddressed has stored, once a member list read after the update shows the new peer
// URL.
func (b *board) confirmAddress(act bootstrap.Action, list []etcd.Member) error {
	twice := func(m etcd.Member) bool { return m.ID == act.Target && len(m.PeerURLs) > 1 }
	if !b.record.Readdressed || act.Target != b.disk.Member || slices.ContainsFunc(list, twice) {
		return nil
	}
	next := b.record
	if next.Record = next.Confirmed(members(list), act.Target, act.PeerURL); next.Readdressed {
		return nil
	}
	return b.dir.Keep(&b.record, next)
}

// readTimeout is the time to read the stopped database twice, plus a minute for other work.
func readTimeout(data string) (time.Duration, error) {
	size, err := etcd.DatabaseSize(data)
	return time.Minute + 2*time.Duration(size/slowestRead)*time.Second, err
}

// members converts a member list for Decide. nil means unknown and stays nil.
func members(list []etcd.Member) []bootstrap.Member {
	if list == nil {
		return nil
	}
	out := make([]bootstrap.Member, len(list))
	for i, m := range list {
		out[i] = m.Member
	}
	return out
}
