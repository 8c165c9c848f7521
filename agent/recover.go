package agent

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/internal/backup"
	"muster/agent/snapshots"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/bootstrap/founding"
)

// firstRemake is how long the second attempt waits. Each copies the whole database; the wait doubles up to mostRemake.
const (
	minRebuildDelay = 15 * time.Second
	maxRebuildDelay = 10 * time.Minute
)

// recovery is the data of a new cluster that lies beside the present data, until it takes its place.
type recovery struct {
	life    string         // in which this board will use it
	plan    *founding.Plan // of the new cluster; nil: there is no such data
	source  builtData
	failed  error // why the last attempt came to nothing
	retryAt time.Time
	wait    time.Duration
}

// prepare makes the data of a new cluster, by order, and reports whether it was complete before this call. The caller
// decides again in between, because the old cluster may answer by then.
func (r *recovery) prepare(b *board, f *fleet) (ready bool, err error) {
	switch {
	case r.plan != nil:
		if b.record.Intent.From != "" {
			// Only now: other boards may have founded a cluster meanwhile, which the plan must name.
			r.plan = new(bootstrap.RestoredPlan(b.state, r.plan.Founders[0], r.plan.Token,
				uint64(r.source.First/etcd.Leap)+1, r.source.clusters()))
		}
		if b.record.Intent.FromFile() {
			f.restoreFile.Restored(r.source.origin, f.origin(b))
		}
		return true, nil
	case time.Now().Before(r.retryAt):
		return false, r.failed
	}
	life := statedir.NewLife()
	plan := bootstrap.NextPlan(b.state, founding.Founder{Board: b.record.ID, Life: life, Name: b.host,
		PeerURL: f.peerURL()}, randomHex(16))
	next := b.record
	next.Record = next.Next(life, false)
	source, err := f.build(b, next, plan)
	if err != nil {
		r.wait = min(max(2*r.wait, minRebuildDelay), maxRebuildDelay)
		r.failed, r.retryAt = err, time.Now().Add(r.wait)
		return false, err
	}
	*r = recovery{life: life, plan: &plan, source: source}
	return false, nil
}

// drop removes what was made beside the present data.
func (r *recovery) drop(d *statedir.Dir) error {
	*r = recovery{}
	return d.DropBuilt()
}

// builtData describes the data that build has made.
type builtData struct {
	etcd.Remade
	origin *control.Origin // of the snapshot that it was made from; nil: not known
}

func (built builtData) clusters() []string {
	if built.origin == nil {
		return nil
	}
	return built.origin.Clusters
}

// newWALSize is what a new member's log takes on the disk, in bytes: two segments.
const newWALSize = 128 << 20

// build makes the data of the only member of a plan, from that of this board or from a snapshot. The loop waits for it,
// as for all that is done to a stopped database.
func (f *fleet) build(b *board, next statedir.Record, plan founding.Plan) (built builtData, err error) {
	from, begun := b.record.Intent.From, time.Now()
	if err := f.certify(b); err != nil {
		return built, err
	}
	size, err := etcd.DatabaseSize(b.dir.Path("etcd"))
	unpacked := f.backups.Unpacked
	switch {
	case b.record.Intent.FromFile():
		size, err, unpacked = f.restoreFile.Snapshot().Size, nil, f.backups.UnpackedFile
	case from != "":
		size, err = f.backups.SizeOf(from), nil
	}
	if err == nil {
		// A copy and a new log; a snapshot is unpacked besides.
		err = snapshots.Room(b.dir.Path(), 2*size+newWALSize)
	}
	if err != nil {
		return built, err
	}
	// It is copied, served, and read twice.
	limit := 3*time.Minute + 6*time.Duration(size/slowestRead)*time.Second
	ctx, cancel := context.WithTimeoutCause(context.Background(), limit, errReadTimeout)
	defer cancel()
	restoreWatchdog := b.notify.Slow(limit)
	defer func() { _ = restoreWatchdog() }() // without systemd there is nobody to tell
	err = b.dir.Build(next, func(path string) error {
		me := plan.Founders[0]
		r := etcd.Remaking{From: b.dir.Path("etcd"), Generation: plan.Generation,
			Server: f.certificates.server(b.memory)}
		r.Server.Dir, r.Server.Name, r.Server.PeerURL, r.Server.Token = path, me.Name, me.PeerURL, plan.Token
		if from == "" {
			built.Remade, err = b.offline().RemakeRevisions(ctx, r)
			return err
		}
		return unpacked(ctx, from, func(file string) (err error) {
			r.From, r.Snapshot, r.Least = "", file, revisionsUntil(time.Now())
			if built.Remade, err = b.offline().RemakeRevisions(ctx, r); err == nil {
				built.origin, err = f.takeManifest(file)
			}
			return err
		})
	})
	if err == nil {
		shared := built.Last
		if kept, _ := f.backups.Find(from); from != "" && cmp.Or(kept.Cluster, backup.SnapshotCluster(built.origin)) != b.cluster() {
			shared = 1 // the snapshot's revisions say nothing about another cluster: all writes of that one count
		}
		// A board that returns later compares its data with the new cluster from this revision on.
		f.ledger.Add(bootstrap.Ledger{Branches: []bootstrap.Branch{
			{Cluster: bootstrap.FormatID(plan.ClusterID()), Revision: shared}}})
		b.log.Info().Int64("revision", built.First).Dur("took_ms", time.Since(begun)).
			Msg("the data of the new cluster is complete")
	}
	return built, err
}

// takeManifest adds the certificates that a sound snapshot file lists to this board's register. It returns the file's
// origin, or nil.
func (f *fleet) takeManifest(file string) (*control.Origin, error) {
	m, err := snapshots.ReadManifest(file)
	if err != nil || m == nil {
		return nil, err
	}
	if m.Fleet != f.profile.Cluster || m.Certificates == nil {
		return &m.Origin, nil // another fleet's certificates do not work here
	}
	var register applications.Register
	if err := json.Unmarshal(m.Certificates, &register); err != nil {
		return nil, fmt.Errorf("the snapshot's list of certificates cannot be read: %w", err)
	}
	return &m.Origin, f.issuer.Hear(register)
}

// revisionsUntil counts a thousand revisions for each second since 2025. A fleet that loses all cards twice cannot
// remember that it has restored the same snapshot before, so the clock keeps the second cluster above the first. A
// clock that is far off only costs this precaution.
func revisionsUntil(now time.Time) int64 {
	return min(max(now.Sub(time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)).Milliseconds(), 0), etcd.Leap*9/10)
}

// cancelRecovery ends an order to recover, and returns why that is not possible, or "".
func (a *Agent) cancelRecovery() string {
	switch {
	case a.board.record.Intent.Do != bootstrap.IntentRecover && a.orders.Order != bootstrap.OrderRecover:
		return "this board does not make a new cluster"
	case a.board.record.Aside != nil:
		return "the new cluster is complete and takes the place of the old one right now"
	}
	a.orders.Order = ""
	next := a.board.record
	if next.Intent.Do == bootstrap.IntentRecover {
		next.Intent = bootstrap.Intent{}
	}
	if err := errors.Join(a.board.dir.Keep(&a.board.record, next), a.recovery.drop(a.board.dir)); err != nil {
		return err.Error()
	}
	a.board.log.Warn().Msg("the order to make a new cluster was called off")
	return ""
}

// recoverRetry is how long an order that the profile gives may take until it is given again.
const recoverRetry = time.Minute

// recoverByProfile gives the order to recover in the owner's name, once a minute while the decision asks for it.
func (a *Agent) recoverByProfile(ctx context.Context) {
	if !bootstrap.RecoversByProfile(a.board.state) || time.Since(a.recoveredAt) < recoverRetry {
		return
	}
	// It goes on to be tried, and is told once.
	first := a.recoveredAt.IsZero()
	if a.recoveredAt = time.Now(); first {
		a.board.log.Warn().Msg("the quorum is lost for good, and the profile says that the boards then make a new " +
			"cluster by themselves (heal.recover: proven)")
	}
	go func() {
		if _, refusal, err := a.server.Recover(ctx, control.Recovery{}); first && (refusal != "" || err != nil) {
			a.board.log.Warn().AnErr("error", err).Str("refusal", refusal).Msg("no new cluster is made yet")
		}
	}()
}

// origin is what a snapshot that is taken now says about the fleet.
func (f *fleet) origin(b *board) control.Origin {
	e := f.rotator.Epoch()
	o := control.Origin{Format: snapshots.ManifestFormat, Fleet: f.profile.Cluster, Clusters: []string{},
		Secrets: []string{e.Secret}, Replaced: f.rotator.Replaced()}
	if p := b.state.Plan; p != nil {
		o.Clusters = append(slices.Clone(p.Former), bootstrap.FormatID(p.ClusterID()))
	}
	if e.Open() {
		o.Secrets = append(o.Secrets, e.Coming())
	}
	return o
}

// restoreFileFacts returns the facts about the snapshot beside the profile.
func (f *fleet) restoreFileFacts(b *board) bootstrap.RestoreFile {
	return f.restoreFile.Facts(b.state, b.cluster(), b.record.Intent.FromFile())
}
