package agent

import (
	"context"
	"errors"

	"muster/bootstrap"
)

// act carries out one action. Each effect is idempotent; what failed is seen, and decided on, again.
func (a *Agent) act(ctx context.Context, act bootstrap.Action) {
	err := errors.Join(a.self.recognised(), a.self.remember(a.fleet.inUse()))
	a.operator.refusal.decided(act)
	if act.Do == bootstrap.RestartAgent {
		a.restart.over = true
		return
	}
	if a.fleet == nil {
		a.reports.failed(act, err)
		return
	}
	err = errors.Join(err, a.project(ctx))
	switch e := effectOf(act.Do); {
	case err != nil && !e.anyway, e.alone && (a.operator.busy || a.cleaner.busy):
	case e.quorum != nil:
		// What comes of it is told later.
		a.throughQuorum(ctx, act)
		return
	default:
		err = errors.Join(err, e.here(a, ctx, act))
	}
	a.reports.failed(act, err)
}

// project brings in line, at every pass of the loop, what follows from the present state whatever was decided: the pace
// on disk, the badge, what the founding machine refuses, the targets of watch and endpoint, the certificate.
func (a *Agent) project(ctx context.Context) error {
	err := a.self.keepPace()
	f := a.fleet
	f.agree.setRefusal(bootstrap.FoundingRefusal(a.self.state))
	if f.others.gossip != nil && f.others.speaker != a.self.gossipID() {
		err = errors.Join(err, f.closeGossip(ctx))
		f.startGossip(ctx, &a.self, a.runner)
	}
	if f.others.gossip != nil {
		f.others.show(f.badge(&a.self, a.runner))
		f.agree.listen(f.others.gossip)
		f.agree.tell(f.others.gossip, a.self.state.Now, f.others.peers())
		a.witness.askRecall(a.self.state, f)
		f.spreadLedger()
		err = errors.Join(err, f.rotator.Sync(a.self.asSeen()))
	}
	a.runner.Expect(bootstrap.FoundsSoon(a.self.state))
	f.aim(&a.self, a.runner)
	f.auditor.Look(a.self.state)
	f.heed(a.runner)
	return errors.Join(err, f.keepCertified(&a.self))
}
