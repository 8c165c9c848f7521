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

// start launches the etcd child. It first persists what must survive a kill: the fleet, the intent, and the ownership
// of the data directory.
func (a *Agent) start(ctx context.Context, act bootstrap.Action) error {
	f := a.fleet
	if err := f.certify(&a.board); err != nil {
		return err
	}
	c := etcdconfig.WithProfile(f.certificates.server(a.board.memory), f.profile.Etcd)
	c.CompactsEarly = !f.profile.Heal.SpaceByOrder
	c.Access = &etcd.AccessSetup{Applications: etcd.ApplicationNames(f.issuer.Applications())}
	f.etcdTrusts = ""
	if f.profile.Etcd.TLS {
		f.etcdTrusts = f.rotator.Epoch().Trusts()
	}
	c.Name, c.Dir = bootstrap.BoardNames(a.board.state)[a.board.record.ID], a.board.dir.Path("etcd")
	c.PeerURL, c.ClientURL = f.peerURL(), f.clientURL()
	c.RefuseOlderPeers = etcd.WritesV2(a.board.disk.Etcd)
	c.WantMember, c.WantCluster, c.HoldAddresses = a.board.disk.Member, a.board.disk.Cluster, a.board.record.Readdressed
	c.Heartbeat, c.Election = raftTiming(f.profile.Etcd, a.board.state.RaftTiming, act.Plan)
	switch {
	case act.Target != "":
		return a.startInSeat(ctx, act, c)
	case act.Plan == nil:
		a.board.log.Info().Str("state", string(act.Row)).Str("member_id", c.WantMember).Str("peer_url", c.PeerURL).
			Msg("starting etcd with its existing data")
		c.Eras, c.Defragment = a.prepareForkGuard(act.Eras), act.Defragment
		a.board.watched = a.board.record.Life
		a.etcd.Start(ctx, c, a.board.beforeStart(act, f.backups.BeforeUpgrade(control.Snapshot{
			Cluster: a.board.disk.Cluster, Etcd: a.board.disk.Etcd, From: c.Name})))
		return nil
	}
	id, _ := act.Plan.MemberID(a.board.record.ID)
	c.InitialCluster, c.Token, c.State = act.Plan.InitialCluster(), act.Plan.Token, "new"
	me, _ := act.Plan.Founder(a.board.record.ID)
	if c.Name = me.Name; me.PeerURL != c.PeerURL {
		// The board moved after the plan was chosen. Its peer URL is updated once there is a quorum.
		c.PeerURL, c.ListenPeerURL = me.PeerURL, c.PeerURL
	}
	c.WantMember, c.WantCluster = bootstrap.FormatID(id), bootstrap.FormatID(act.Plan.ClusterID())
	if err := a.board.prepareFirstStart(act, f.profile); err != nil {
		return err
	}
	a.board.log.Info().Str("member_id", c.WantMember).Str("cluster_id", c.WantCluster).Str("token", c.Token).
		Str("initial_cluster", c.InitialCluster).Msg("bootstrapping")
	if first := act.Plan.First(); first.Board != a.board.record.ID {
		c.StartAfter = first.PeerURL
	}
	a.board.watched = a.board.record.Life
	a.etcd.Start(ctx, c, nil)
	return nil
}

// startInSeat starts etcd as the learner that the leader's agent added for this life. etcd requires exactly the listed
// members and compares their peer URLs. Names other than the local one are informational.
func (a *Agent) startInSeat(ctx context.Context, act bootstrap.Action, c etcd.Config) error {
	c.WantMember, c.WantCluster, c.State = act.Target, a.board.cluster(), "existing"
	parts := make([]string, len(act.Members))
	for i, m := range act.Members {
		name := m.ID
		if m.ID == act.Target {
			name = c.Name
		}
		parts[i] = name + "=" + m.PeerURL
	}
	c.InitialCluster = strings.Join(parts, ",")
	if err := a.board.prepareFirstStart(act, a.fleet.profile); err != nil {
		return err
	}
	a.board.log.Info().Str("state", string(act.Row)).Str("member_id", c.WantMember).Str("cluster_id", c.WantCluster).
		Str("initial_cluster", c.InitialCluster).Msg("joining the cluster as a learner")
	a.board.disk.Members, a.board.watched = act.Members, a.board.record.Life
	a.etcd.Start(ctx, c, nil)
	return nil
}

// prepareForkGuard returns the settings that keep the member out of a forked history. If the decision asks for a skip to
// a new term range, it also notes that on the board. The skip stays pending until a child has started with it, because
// the child may exit before it raises the term.
func (a *Agent) prepareForkGuard(e bootstrap.Eras) *etcd.Eras {
	out := &etcd.Eras{Trusted: e.Trusted, Own: bootstrap.Era(a.board.disk.History.Commit.Term)}
	if e.Skip {
		a.board.pendingSkip = a.board.record.Life
	}
	if a.board.pendingSkip == a.board.record.Life {
		out.Skip = 1 + rand.N[uint64](bootstrap.EraSkip)
		a.board.log.Info().Msg("could not compare raft logs with every voter, so etcd starts with a higher raft term " +
			"as a precaution. This makes an outdated copy of the data detectable. No action is needed")
	}
	return out
}

// stop stops the etcd child.
func (a *Agent) stop(_ context.Context, act bootstrap.Action) error {
	if act.Row == bootstrap.MovedAll {
		// Record this first: the database may already have the new addresses while the raft log does not.
		if err := a.board.markReaddressed(); err != nil {
			return err
		}
	}
	if !a.etcd.Stopping() {
		a.board.log.Info().Str("state", string(act.Row)).Msg("stopping etcd: " + act.Why)
	}
	a.etcd.Stop(act.Abrupt)
	return nil
}

// restartEtcd stops the child gracefully; the next decision starts it again. The agent keeps running, because its
// restart would lose the state of gossip, local endpoint and status, and would depend on systemd.
func (a *Agent) restartEtcd(_ context.Context, act bootstrap.Action) error {
	if !a.etcd.Stopping() {
		a.board.log.Info().Str("state", string(act.Row)).Msg(act.Why)
	}
	a.etcd.Stop(false)
	return nil
}

// handleEtcdReport passes a report of the child to the supervisor, and updates the disk facts from it.
func (a *Agent) handleEtcdReport(n supervisor.Report) {
	if n.Exit != nil && !a.etcd.Stopping() {
		a.rollouts.EtcdEnded(*n.Exit)
	}
	started, ended := a.etcd.Handle(time.Now(), n)
	if ended {
		a.board.wear = a.board.wear.count(time.Now(), etcd.Written())
		begun := time.Now()
		a.board.probeAfter(n.Exit)
		a.maintenance.reset()
		a.board.inspect()
		// Inspection does not count as backoff: the status must show why etcd is down for a while.
		a.etcd.DelayRetry(time.Since(begun))
		// The next decision needs a member list read after the exit.
		a.fleet.refreshMembers()
		return
	}
	switch {
	case n.Event.Kind == etcd.EventMembers:
		a.board.setMembers(n.Event.Members)
		a.fleet.refreshMembers()
		return
	case n.Event.Kind == etcd.EventSpace:
		a.handleSpaceReport(n.Event)
		return
	case n.Event.Kind == etcd.EventPosition:
		a.board.disk.Log, a.board.disk.History = n.Event.Position, a.board.disk.History.Applied(n.Event.Position)
		return
	case n.Event.Kind == etcd.EventHistory:
		a.board.disk.History = n.Event.History
		return
	case n.Event.Kind == etcd.EventDisk:
		a.board.wear = a.board.wear.count(time.Now(), etcd.Written()+n.Event.Written)
		if n.Event.Used == 0 {
			return
		}
		if err := a.board.dir.KeepUsed(&a.board.speed, n.Event.Used); err != nil {
			a.board.log.Warn().Err(err).Msg("the speed of this board's disk could not be saved. etcd keeps running. " +
				"If this repeats, check the disk")
		}
		return
	case !started:
		return
	}
	a.board.pendingSkip = ""
	a.board.disk = bootstrap.Disk{State: bootstrap.DiskMember, History: a.board.disk.History,
		Cluster: n.Event.ClusterID, Member: n.Event.MemberID,
		PeerURL: a.etcd.Config().PeerURL, Hardware: a.board.disk.Hardware, Etcd: a.board.disk.Etcd,
		Signature: a.board.dir.SignatureMatch(a.board.record)}
	a.board.setMembers(n.Event.Members)
	if err := a.board.updateRecord(a.fleet.activeProfile()); err != nil {
		a.board.log.Error().Err(err).Msg("could not record that the etcd member has started, will retry. etcd keeps " +
			"running. If this repeats, check this board's disk")
	}
}
