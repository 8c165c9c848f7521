package agent

import (
	"context"
	"time"

	"muster/agent/snapshots"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/bootstrap/founding"
)

// remaking is the data of a new cluster that lies beside the present data, until it takes its place.
type remaking struct {
	life    string         // in which this board will use it
	plan    *founding.Plan // of the new cluster; nil: there is no such data
	failed  error          // why the last attempt came to nothing
	retryAt time.Time
	wait    time.Duration
}

// firstRemake is how long the second attempt waits. Each copies the whole database; the wait doubles up to mostRemake.
const (
	firstRemake = 15 * time.Second
	mostRemake  = 10 * time.Minute
)

// remake makes the data of a new cluster, by order, and reports whether it was complete before this call. The caller
// decides again in between, because the old cluster may answer by then.
func (r *remaking) remake(s *self, f *fleet) (ready bool, err error) {
	switch {
	case r.plan != nil:
		return true, nil
	case time.Now().Before(r.retryAt):
		return false, r.failed
	}
	life := statedir.NewLife()
	plan := bootstrap.NextPlan(s.state, founding.Founder{Board: s.board.ID, Life: life, Name: s.host,
		PeerURL: f.peerURL()}, randomHex(16))
	next := s.board
	next.Record = next.Next(life, false)
	if err := f.build(s, next, plan); err != nil {
		r.wait = min(max(2*r.wait, firstRemake), mostRemake)
		r.failed, r.retryAt = err, time.Now().Add(r.wait)
		return false, err
	}
	*r = remaking{life: life, plan: &plan}
	return false, nil
}

// build makes the data of the only member of a plan, from that of this board or from a snapshot. The loop waits for it,
// as for all that is done to a stopped database.
func (f *fleet) build(s *self, next statedir.Record, plan founding.Plan) error {
	from, begun := s.board.Intent.From, time.Now()
	if err := f.certify(s); err != nil {
		return err
	}
	size, err := etcd.DatabaseSize(s.dir.Path("etcd"))
	if from != "" {
		size, err = f.keeper.sizeOf(from), nil
	}
	if err == nil {
		// A copy and a new log; a snapshot is unpacked besides.
		err = snapshots.Room(s.dir.Path(), 2*size+newLog)
	}
	if err != nil {
		return err
	}
	// It is copied, served, and read twice.
	limit := 3*time.Minute + 6*time.Duration(size/slowestRead)*time.Second
	ctx, cancel := context.WithTimeoutCause(context.Background(), limit, errReading)
	defer cancel()
	again := s.notify.Slow(limit)
	defer func() { _ = again() }() // without systemd there is nobody to tell
	var made etcd.Remade
	err = s.dir.Build(next, func(path string) error {
		me := plan.Founders[0]
		r := etcd.Remaking{From: s.dir.Path("etcd"), Generation: plan.Generation,
			Server: f.certificates.server(s.memory)}
		r.Server.Dir, r.Server.Name, r.Server.PeerURL, r.Server.Token = path, me.Name, me.PeerURL, plan.Token
		if from == "" {
			made, err = s.apart().RemakeRevisions(ctx, r)
			return err
		}
		return f.keeper.store.Unpacked(ctx, from, func(file string) (err error) {
			r.From, r.Snapshot = "", file
			made, err = s.apart().RemakeRevisions(ctx, r)
			return err
		})
	})
	if err == nil {
		// A board that returns later compares its data with the new cluster from this revision on.
		f.auditor.ledger.add(bootstrap.Ledger{Branches: []bootstrap.Branch{
			{Cluster: bootstrap.FormatID(plan.ClusterID()), Revision: made.Last}}})
		s.log.Info().Int64("revision", made.First).Dur("took_ms", time.Since(begun)).
			Msg("the data of the new cluster is complete")
	}
	return err
}

// newLog is what a new member's log takes on the disk, in bytes: two segments.
const newLog = 128 << 20

// drop removes what was made beside the present data.
func (r *remaking) drop(d *statedir.Dir) error {
	*r = remaking{}
	return d.DropBuilt()
}
