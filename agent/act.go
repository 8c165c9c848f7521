package agent

import (
	"context"
	"errors"

	"muster/bootstrap"
)

// act carries out one action. Each effect is idempotent; what failed is seen, and decided on, again.
func (a *Agent) act(ctx context.Context, act bootstrap.Action) {
	err := errors.Join(a.board.recognised(), a.board.remember(a.fleet.inUse()))
	a.changer.refusal.decided(act)
	if act.Do == bootstrap.RestartAgent {
		a.restart.over = true
		return
	}
	if a.fleet == nil {
		a.reports.failed(act, err)
		return
	}
	err = errors.Join(err, a.reconcile(ctx))
	switch e := effectOf(act.Do); {
	case err != nil && !e.anyway, e.alone && (a.changer.busy || a.pruner.busy):
	case e.quorum != nil:
		// What comes of it is told later.
		a.throughQuorum(ctx, act)
		return
	default:
		err = errors.Join(err, e.here(a, ctx, act))
	}
	a.reports.failed(act, err)
}

// reconcile brings in line, at every pass of the loop, what follows from the present state whatever was decided: the pace
// on disk, the badge, what the founding machine refuses, the targets of watch and endpoint, the certificate.
func (a *Agent) reconcile(ctx context.Context) error {
	err := a.board.saveRaftTiming()
	f := a.fleet
	f.agree.setRefusal(bootstrap.FoundingRefusal(a.board.state))
	if f.peers.gossip != nil && f.peers.id != a.board.gossipID() {
		err = errors.Join(err, f.closeGossip(ctx))
		f.startGossip(ctx, &a.board, a.etcd)
	}
	if f.peers.gossip != nil {
		f.peers.show(f.badge(&a.board, a.etcd))
		f.agree.listen(f.peers.gossip)
		f.agree.tell(f.peers.gossip, a.board.state.Now, f.peers.list())
		a.witness.askRecall(a.board.state, f)
		f.spreadLedger()
		err = errors.Join(err, f.rotator.Sync(a.board.forRotation()))
	}
	a.etcd.Prelaunch(bootstrap.FoundsSoon(a.board.state))
	f.updateTargets(&a.board, a.etcd)
	f.auditor.Check(a.board.state)
	f.applyRevocations(a.etcd)
	return errors.Join(err, f.recheckCertificates(&a.board))
}
