package agent

import (
	"context"
	"math/rand/v2"
	"strings"
	"time"

	"muster/agent/control"
	"muster/agent/internal/etcdconfig"
	"muster/agent/internal/supervisor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// start launches the etcd child. What must survive a kill is on disk before:
// the fleet, the intent, and whose data directory it is.
func (a *Agent) start(ctx context.Context, act bootstrap.Action) error {
	f := a.fleet
	if err := f.certify(&a.self); err != nil {
		return err
	}
	c := etcdconfig.WithProfile(f.certificates.server(a.self.memory), f.profile.Etcd)
	f.etcdTrusts = ""
	if f.profile.Etcd.TLS {
		f.etcdTrusts = f.rotator.Epoch().Trusts()
	}
	c.Name, c.Dir = bootstrap.BoardNames(a.self.state)[a.self.board.ID], a.self.dir.Path("etcd")
	c.PeerURL, c.ClientURL = f.peerURL(), f.clientURL()
	c.RefuseOlderPeers = etcd.WritesV2(a.self.disk.Etcd)
	c.WantMember, c.WantCluster, c.HoldAddresses = a.self.disk.Member, a.self.disk.Cluster, a.self.board.Readdressed
	c.Heartbeat, c.Election = periods(f.profile.Etcd, a.self.state.Pace, act.Plan)
	switch {
	case act.Target != "":
		return a.startInSeat(ctx, act, c)
	case act.Plan == nil:
		a.self.log.Info().Str("state", string(act.Row)).Str("member_id", c.WantMember).Str("peer_url", c.PeerURL).
			Msg("etcd is started from its data")
		c.Eras = a.eras(act.Eras)
		a.self.watched = a.self.board.Life
		a.runner.Start(ctx, c, f.keeper.BeforeUpgrade(control.Snapshot{Cluster: a.self.disk.Cluster,
			Etcd: a.self.disk.Etcd, From: c.Name}))
		return nil
	}
	id, _ := act.Plan.MemberID(a.self.board.ID)
	c.InitialCluster, c.Token, c.State = act.Plan.InitialCluster(), act.Plan.Token, "new"
	me, _ := act.Plan.Founder(a.self.board.ID)
	if c.Name = me.Name; me.PeerURL != c.PeerURL {
		// It moved since the plan was made. The quorum is told once there is one.
		c.PeerURL, c.ListenPeerURL = me.PeerURL, c.PeerURL
	}
	c.WantMember, c.WantCluster = bootstrap.FormatID(id), bootstrap.FormatID(act.Plan.ClusterID())
	if err := a.self.begin(act, f.profile); err != nil {
		return err
	}
	a.self.log.Info().Str("member_id", c.WantMember).Str("cluster_id", c.WantCluster).Str("token", c.Token).
		Str("initial_cluster", c.InitialCluster).Msg("founding")
	if first := act.Plan.First(); first.Board != a.self.board.ID {
		c.StartAfter = first.PeerURL
	}
	a.self.watched = a.self.board.Life
	a.runner.Start(ctx, c, nil)
	return nil
}

// eras turns the decision's into etcd's. A skip is owed until a child has started with one: the child may end before
// it has raised the term.
func (a *Agent) eras(e bootstrap.Eras) *etcd.Eras {
	out := &etcd.Eras{Trusted: e.Trusted, Own: bootstrap.Era(a.self.disk.History.Commit.Term)}
	if e.Skip {
		a.self.owesSkip = a.self.board.Life
	}
	if a.self.owesSkip == a.self.board.Life {
		out.Skip = 1 + rand.N[uint64](bootstrap.EraSkip)
		a.self.log.Info().Msg("not every voter has shown its log; the raft term skips ahead, so that a fork can be " +
			"detected if this disk is out of date")
	}
	return out
}

// startInSeat starts etcd as the learner that the steward added for this life of
// this board. etcd wants exactly the members that are listed, and compares their
// peer URLs; all names but the own one are only for reading.
func (a *Agent) startInSeat(ctx context.Context, act bootstrap.Action, c etcd.Config) error {
	c.WantMember, c.WantCluster, c.State = act.Target, a.self.cluster(), "existing"
	parts := make([]string, len(act.Members))
	for i, m := range act.Members {
		name := m.ID
		if m.ID == act.Target {
			name = c.Name
		}
		parts[i] = name + "=" + m.PeerURL
	}
	c.InitialCluster = strings.Join(parts, ",")
	if err := a.self.begin(act, a.fleet.profile); err != nil {
		return err
	}
	a.self.log.Info().Str("state", string(act.Row)).Str("member_id", c.WantMember).Str("cluster_id", c.WantCluster).
		Str("initial_cluster", c.InitialCluster).Msg("joining as a learner")
	a.self.disk.Members, a.self.watched = act.Members, a.self.board.Life
	a.runner.Start(ctx, c, nil)
	return nil
}

// childNews takes a report of the child, and what is known of the disk from it.
func (a *Agent) childNews(n supervisor.ChildReport) {
	started, ended := a.runner.Note(time.Now(), n)
	if ended {
		a.self.wear = a.self.wear.count(time.Now(), etcd.Written())
		begun := time.Now()
		a.self.inspect()
		// Reading the data is no pause: whoever asks why etcd does not run must be able to see it.
		a.runner.DelayRetry(time.Since(begun))
		// What follows rests on what the others say from now on.
		a.fleet.askNow()
		return
	}
	switch {
	case n.Event.Kind == etcd.EventMembers:
		a.self.listed(n.Event.Members)
		a.fleet.askNow()
		return
	case n.Event.Kind == etcd.EventMark:
		a.self.disk.Log, a.self.disk.History = n.Event.Mark, a.self.disk.History.Applied(n.Event.Mark)
		return
	case n.Event.Kind == etcd.EventHistory:
		a.self.disk.History = n.Event.History
		return
	case n.Event.Kind == etcd.EventDisk:
		a.self.wear = a.self.wear.count(time.Now(), etcd.Written()+n.Event.Written)
		if n.Event.Used == 0 {
			return
		}
		if err := a.self.dir.KeepUsed(&a.self.speed, n.Event.Used); err != nil {
			a.self.log.Warn().Err(err).Msg("how fast this board's disk is could not be written down")
		}
		return
	case !started:
		return
	}
	a.self.owesSkip = ""
	a.self.disk = bootstrap.Disk{State: bootstrap.DiskMember, History: a.self.disk.History,
		Cluster: n.Event.ClusterID, Member: n.Event.MemberID,
		PeerURL: a.runner.Started().PeerURL, Hardware: a.self.disk.Hardware, Etcd: a.self.disk.Etcd,
		Signature: a.self.dir.SignatureMatch(a.self.board)}
	a.self.listed(n.Event.Members)
	if err := a.self.remember(a.fleet.inUse()); err != nil {
		a.self.log.Error().Err(err).Msg("that a member was started is not on disk yet; it will be retried")
	}
}

// stop ends etcd.
func (a *Agent) stop(_ context.Context, act bootstrap.Action) error {
	if act.Row == bootstrap.MovedAll {
		// Before it ends: its database may already be right, and its log not.
		if err := a.self.doubtAddresses(); err != nil {
			return err
		}
	}
	if !a.runner.Stopping() {
		a.self.log.Info().Str("state", string(act.Row)).Msg("etcd is stopped: " + act.Why)
	}
	a.runner.End(act.Abrupt)
	return nil
}

// restartEtcd ends the child in order; the next decision starts it again. The agent stays:
// what gossip, the local endpoint and readers of the status know would be lost with
// it, and systemd would have to bring it back.
func (a *Agent) restartEtcd(_ context.Context, act bootstrap.Action) error {
	if !a.runner.Stopping() {
		a.self.log.Info().Str("state", string(act.Row)).Msg(act.Why)
	}
	a.runner.End(false)
	return nil
}
