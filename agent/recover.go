package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/internal/api"
	"muster/agent/internal/backup"
	"muster/agent/snapshots"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/bootstrap/founding"
	"muster/internal/problem"
)

// Bounds of the exponential backoff between attempts, each of which copies the whole database.
const (
	minRebuildDelay = 15 * time.Second
	maxRebuildDelay = 10 * time.Minute
)

// recovery tracks a new cluster's data, which is built next to the current data and then replaces it.
type recovery struct {
	life    string         // the life that will use the data
	plan    *founding.Plan // of the new cluster; nil: nothing is built
	source  builtData
	failed  error // error of the last attempt
	retryAt time.Time
	wait    time.Duration
}

// prepareRecovery is recovery.prepare, but lets the operator cancel the build, which can block the loop for minutes.
func (a *Agent) prepareRecovery() (ready bool, err error) {
	ctx, abort := context.WithCancel(context.Background())
	defer abort()
	if a.recovery.plan != nil { // the data is built already
		if err := a.restoreSettings(); err != nil {
			return false, err
		}
		return a.recovery.prepare(ctx, &a.board, a.fleet)
	}
	cancellation := make(chan api.Request, 1)
	go func() {
		defer close(cancellation)
		select {
		case o := <-a.server.Cancellations:
			cancellation <- o
			abort()
		case <-ctx.Done():
		}
	}()
	ready, err = a.recovery.prepare(ctx, &a.board, a.fleet)
	abort()
	if o, cancelled := <-cancellation; cancelled {
		a.handleRequest(o)
		return false, nil
	}
	return ready, err
}

// restoreSettings brings back the settings of the recovery's snapshot, once the recovery is certain to take effect. If
// they differ, the agent restarts with them before it starts the new cluster.
func (a *Agent) restoreSettings() error {
	restored := a.recovery.source.settings
	if len(restored.Values) == 0 {
		return nil
	}
	if err := a.rollouts.Restore(restored.Revision, restored.Values); err != nil {
		return err
	}
	for _, change := range restored.Shown(a.fleet.profile) {
		a.board.log.Info().Str("key", change.Key).Str("before", change.Now).Str("after", change.Restored).
			Msg("restored a setting from the snapshot")
	}
	a.recovery.source.settings = backup.RestoredSettings{} // a failed step must not add the revision again
	if len(restored.Changes) > 0 {
		a.restart.over = true
	}
	return nil
}

// prepare builds the data of a requested recovery, and reports whether it was already complete before this call. The
// loop thus decides once more after the build, because the old cluster may be back by then.
func (r *recovery) prepare(ctx context.Context, b *board, f *fleet) (ready bool, err error) {
	switch {
	case r.plan != nil:
		if b.record.Intent.From != "" {
			// Finalize the plan only now: it must name any cluster that peers have founded meanwhile.
			r.plan = new(bootstrap.RestoredPlan(b.state, r.plan.Founders[0], r.plan.Token,
				uint64(r.source.First/etcd.Leap)+1, r.source.clusters()))
		}
		// A board that returns later compares its data with the new cluster from these revisions on.
		end := bootstrap.Branch{Cluster: r.source.cluster, Revision: r.source.Last}
		if b.record.Intent.From == "" {
			if end.From = b.state.Disk.History.Last; r.source.Applied < r.source.Last {
				end.Committed = max(r.source.Applied, 1)
			}
		}
		f.ledger.Add(bootstrap.Ledger{Branches: bootstrap.RecoveryBranches(r.plan, f.ledger.Read().Branches, end)})
		if b.record.Intent.FromFile() {
			f.restoreFile.Restored(r.source.origin, f.origin(b), f.profile.Etcd.TLS)
		}
		return true, nil
	case time.Now().Before(r.retryAt):
		return false, r.failed
	}
	life := statedir.NewLife()
	plan := bootstrap.NextPlan(b.state, founding.Founder{Board: b.record.ID, Life: life, Name: b.host,
		PeerURL: f.peerURL()}, founding.RecoveryToken(randomHex(16)))
	next := b.record
	next.Record = next.BeginLife(life, false)
	source, err := f.build(ctx, b, next, plan)
	if err != nil {
		r.wait = min(max(2*r.wait, minRebuildDelay), maxRebuildDelay)
		r.failed, r.retryAt = err, time.Now().Add(r.wait)
		return false, err
	}
	*r = recovery{life: life, plan: &plan, source: source}
	return false, nil
}

// drop deletes the built data and resets the recovery.
func (r *recovery) drop(d *statedir.Dir) error {
	*r = recovery{}
	return d.DropBuilt()
}

// builtData describes the result of build.
type builtData struct {
	etcd.Remade
	cluster  string          // whose data it is made from; "": unknown
	origin   *control.Origin // of the source snapshot; nil: unknown
	settings backup.RestoredSettings
}

func (built builtData) clusters() []string {
	if built.origin == nil {
		return nil
	}
	return built.origin.Clusters
}

// newWALSize is the disk space of a new member's WAL, in bytes: two segments.
const newWALSize = 128 << 20

// build creates the data of a plan's only member from the local data or a snapshot. It blocks the loop, like all work
// on a stopped database.
func (f *fleet) build(ctx context.Context, b *board, next statedir.Record,
	plan founding.Plan) (built builtData, err error) {
	from, begun := b.record.Intent.From, time.Now()
	if err := f.certify(b); err != nil {
		return built, err
	}
	size, err := etcd.DatabaseSize(b.dir.Path("etcd"))
	unpacked, source := f.backups.Unpacked, control.Snapshot{}
	switch {
	case b.record.Intent.FromFile():
		source, unpacked = f.restoreFile.Snapshot(), f.backups.UnpackedFile
		size, err = source.Size, nil
	case from != "":
		source, _ = f.backups.Find(from)
		size, err = source.Size, nil
	}
	// Room for a copy, a new WAL, and an unpacked snapshot or a defragmented copy. A loose snapshot needs both.
	needs := 2*size + newWALSize
	if etcd.Loose(source.Size, source.InUse) {
		needs += source.InUse
	}
	if err == nil {
		err = snapshots.Room(b.dir.Path(), needs)
	}
	if err != nil {
		return built, err
	}
	// The database is copied, perhaps defragmented, served, and read twice.
	limit := 3*time.Minute + 6*time.Duration(size/slowestRead)*time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errReadTimeout)
	defer cancel()
	restoreWatchdog := b.notify.Slow(limit)
	defer func() { _ = restoreWatchdog() }() // best effort: systemd may be absent
	err = b.dir.Build(next, func(path string) error {
		me := plan.Founders[0]
		r := etcd.Remaking{From: b.dir.Path("etcd"), Generation: plan.Generation, Server: f.certificates.server(b.memory)}
		r.Server.Dir, r.Server.Name, r.Server.PeerURL, r.Server.Token = path, me.Name, me.PeerURL, plan.Token
		dropLeftovers(&r, b.state.Self, f.departures.Read().Listed(b.state, f.peers.list()))
		remake := func() (err error) {
			r.AccessOff = f.issuer.Access().Off
			r.Applications = etcd.ApplicationNames(f.issuer.Applications())
			built.Remade, err = b.offline().RemakeRevisions(ctx, r)
			return err
		}
		if from == "" {
			return remake()
		}
		return unpacked(ctx, from, func(file string) error {
			if source.SHA256 == "" { // nothing shows that the file was checked, and a damaged one could crash this process
				if _, err := b.offline().ReadSnapshot(ctx, file); err != nil {
					return fmt.Errorf("cannot create a new cluster from %s: %w", from, err)
				}
			}
			recovered, err := f.backups.ReadRecovered(b.record.Intent, file, source.DataSize())
			if err != nil {
				return err
			}
			if err := errors.Join(f.issuer.Hear(recovered.History.Certificates),
				f.issuer.HearAccess(recovered.History.Access)); err != nil {
				return err
			}
			register, _ := f.issuer.Known()
			r.Revoked = register.RevokedSince(recovered.Certificates)
			built.origin, built.settings = recovered.Origin, recovered.Settings
			r.From, r.Snapshot, r.Least = "", file, revisionsUntil(time.Now())
			r.Generation = max(r.Generation, recovered.History.Generation+1)
			return remake()
		})
	})
	if err == nil {
		built.cluster = plan.Former[len(plan.Former)-1]
		if from != "" {
			kept, _ := f.backups.Find(from)
			built.cluster = cmp.Or(kept.Cluster, backup.SnapshotCluster(built.origin))
		}
		b.log.Info().Int64("revision", built.First).Dur("took_ms", time.Since(begun)).
			Msg("finished building the data directory of the new cluster. Its revision is deliberately far " +
				"above the old one. The agent continues automatically")
	}
	return built, err
}

// revisionsUntil returns a minimum revision: 1000 per second since 2025. A fleet that loses all cards twice cannot know
// that it already restored the same snapshot, so the clock keeps the second cluster's revisions above the first's. A
// wrong clock only defeats this precaution.
func revisionsUntil(now time.Time) int64 {
	return min(max(now.Sub(time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)).Milliseconds(), 0), etcd.Leap*9/10)
}

// quotaRefusal returns why the cluster of a requested recovery would refuse writes.
func (f *fleet) quotaRefusal(s bootstrap.State, b *board) problem.Problem {
	voters := bootstrap.NextCapacity(s)
	judge := func(refusal func(snapshots.Limits, int64) problem.Problem, size int64) problem.Problem {
		return refusal(snapshots.Limits{Quota: f.profile.Etcd.Quota, QuotaOn: s.Self.Name, Voters: voters}, size).Else(
			refusal(snapshots.Limits{Quota: s.LeastQuota, QuotaOn: s.LeastQuotaOn, Voters: voters}, size))
	}
	switch {
	case s.From != "":
		if quota := f.backups.RestoredQuota(s.From); quota > 0 {
			return snapshots.Limits{Quota: quota, QuotaOn: "all boards once the snapshot's settings are restored",
				Voters: voters}.SnapshotRefusal(f.backups.DataSizeOf(s.From))
		}
		return judge(snapshots.Limits.SnapshotRefusal, f.backups.DataSizeOf(s.From))
	case bootstrap.RecoversByProfile(s):
		return problem.Problem{} // nobody is there to follow a hint, and a full cluster still serves reads
	case s.Space.InUse > 0: // a server tells its size only once it has had a quorum
		return judge(snapshots.Limits.MemberRefusal, s.Space.InUse)
	}
	size, err := etcd.UsedSize(b.dir.Path("etcd"))
	if err != nil {
		return problem.RestoreRefused.Found(err.Error()).Because(problem.OtherSource.Remedy())
	}
	if judge(snapshots.Limits.MemberRefusal, size).ID != "" { // only then is it worth reading the file
		restoreWatchdog := b.notify.Slow(time.Minute + time.Duration(size/slowestRead)*time.Second)
		defer func() { _ = restoreWatchdog() }() // best effort: systemd may be absent
		if inUse, err := etcd.SizeInUse(b.dir.Path("etcd")); err == nil {
			size = inUse
		}
	}
	return judge(snapshots.Limits.MemberRefusal, size)
}

// cancelRecovery cancels a requested recovery, or returns why it cannot.
func (a *Agent) cancelRecovery() problem.Problem {
	switch {
	case a.board.record.Intent.Do != bootstrap.IntentRecover && a.requests.Request != bootstrap.RequestRecover:
		for _, p := range a.board.state.Peers {
			if p.Alive && p.State == bootstrap.Recover {
				name := bootstrap.BoardNames(a.board.state)[p.ID]
				return problem.CancelThere.Refuses(name + " is performing the recovery").On(p.ID)
			}
		}
		return problem.NothingToCancel.Refuses("no recovery is in progress on this board. If you started one, it " +
			"may have finished already")
	case a.board.record.Archiving != nil:
		return problem.NothingToCancel.Refuses("it is too late to cancel: the recovered cluster is already " +
			"replacing the old one")
	}
	a.requests.Request = ""
	next := a.board.record
	if next.Intent.Do == bootstrap.IntentRecover {
		next.Intent = bootstrap.Intent{}
	}
	if err := errors.Join(a.board.dir.Keep(&a.board.record, next), a.recovery.drop(a.board.dir)); err != nil {
		return problem.RequestRefused.Found(err.Error())
	}
	a.board.log.Warn().Msg("the recovery was cancelled")
	return problem.Problem{}
}

// recoverRetry is the interval between the recovery requests that the profile causes.
const recoverRetry = time.Minute

// recoverByProfile requests a recovery on the owner's behalf, once per recoverRetry while bootstrap.RecoversByProfile
// holds.
func (a *Agent) recoverByProfile(ctx context.Context) {
	if !bootstrap.RecoversByProfile(a.board.state) || time.Since(a.recoveredAt) < recoverRetry {
		return
	}
	// Only the first attempt is logged.
	first := a.recoveredAt.IsZero()
	if a.recoveredAt = time.Now(); first {
		a.board.log.Warn().Msg("the quorum is permanently lost. Starting automatic recovery (a new cluster from the " +
			"surviving data), because the profile sets `heal.recover: proven`. Run `agent status` to follow it")
	}
	go func() {
		if _, err := a.server.Recover(ctx, control.Recovery{}); first && err != nil {
			a.board.log.Warn().AnErr("error", err).Msg("automatic recovery cannot start yet. " +
				"The agent retries every minute. If the cluster stays down, run `agent status`")
		}
	}()
}

// origin returns the fleet metadata for a snapshot taken now.
func (f *fleet) origin(b *board) control.Origin {
	e := f.rotator.Epoch()
	o := control.Origin{Format: snapshots.ManifestFormat, Fleet: f.profile.Cluster, Clusters: []string{},
		Secrets: []string{e.Secret}, Replaced: f.rotator.Replaced()}
	if p := b.state.Plan; p != nil {
		o.Clusters = append(slices.Clone(p.Former), bootstrap.FormatID(p.ClusterID()))
	}
	for _, branch := range b.state.Ledger.Branches {
		if branch.Source.Cluster != "" && slices.Contains(o.Clusters, branch.Cluster) {
			o.Sources = append(o.Sources, branch.Source.Cluster)
		}
	}
	if e.Open() {
		o.Secrets = append(o.Secrets, e.Coming())
	}
	return o
}

// generation returns that of a plan's cluster, or 0 without a plan.
func generation(p *founding.Plan) uint64 {
	if p == nil {
		return 0
	}
	return p.Generation
}

// restoreFileFacts returns the facts about the snapshot beside the profile.
func (f *fleet) restoreFileFacts(b *board) bootstrap.RestoreFile {
	return f.restoreFile.Facts(b.state, b.cluster(), b.record.Intent.FromFile())
}
