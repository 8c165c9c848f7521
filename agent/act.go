package agent

import (
	"context"
	"errors"
	"fmt"

	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// effect describes how a verb is executed: locally, or through the quorum.
type effect struct {
	local func(*Agent, context.Context, bootstrap.Action) error
	// despiteErrors runs the effect even if reconciling failed in this iteration.
	despiteErrors bool
	// exclusive skips the effect while a quorum change or a pruning runs. Pruning relies on an earlier quorum read.
	exclusive bool

	// quorum makes a single change. It runs in the background.
	quorum  func(context.Context, *etcd.Client, monitor.Target, etcd.MemberList, *outcome) error
	request string // completes "etcd has refused to"
	done    string // log message on success
}

// effectOf returns the effect of a verb. The effect of an unknown verb returns an error.
func effectOf(v bootstrap.Verb) effect {
	switch v {
	case bootstrap.Wait, bootstrap.Hold:
		return effect{local: func(a *Agent, ctx context.Context, act bootstrap.Action) error {
			a.pruner.prune(ctx, &a.board, a.fleet.profile.Heal.ArchiveKeep, act)
			return nil
		}, despiteErrors: true}
	case bootstrap.Propose:
		return effect{local: func(a *Agent, _ context.Context, act bootstrap.Action) error {
			a.fleet.propose(&a.board, act.Boards)
			return nil
		}, despiteErrors: true}
	case bootstrap.Start:
		return effect{local: (*Agent).start}
	case bootstrap.RestartEtcd:
		return effect{local: (*Agent).restartEtcd, despiteErrors: true}
	case bootstrap.StepDown:
		return effect{local: func(a *Agent, _ context.Context, _ bootstrap.Action) error { return a.etcd.StepDown() },
			despiteErrors: true}
	case bootstrap.Stop:
		return effect{local: (*Agent).stop, despiteErrors: true}
	case bootstrap.ArchiveData:
		return effect{local: (*Agent).archiveData, exclusive: true}
	case bootstrap.Readdress:
		return effect{local: func(a *Agent, ctx context.Context, act bootstrap.Action) error {
			return a.board.readdress(ctx, act)
		}, exclusive: true}
	case bootstrap.Pledge:
		return effect{local: (*Agent).recordIntent, exclusive: true}
	case bootstrap.Claim:
		return effect{local: func(a *Agent, _ context.Context, _ bootstrap.Action) error {
			return a.board.claim(&a.requests)
		}, exclusive: true}
	case bootstrap.TakePlan:
		return effect{local: func(a *Agent, _ context.Context, act bootstrap.Action) error {
			return a.fleet.takePlan(&a.board, *act.Plan)
		}, exclusive: true}
	case bootstrap.Advance:
		return effect{local: (*Agent).advance, despiteErrors: true}
	case bootstrap.Compact, bootstrap.Defragment, bootstrap.ClearSpace:
		return effect{local: (*Agent).startMaintenance, despiteErrors: true}
	case bootstrap.Add:
		return effect{quorum: addLearner, request: "add a learner", done: "a learner was added"}
	case bootstrap.Promote:
		return effect{quorum: promote, request: "promote a learner", done: "a learner was promoted to voter"}
	case bootstrap.Remove:
		return effect{quorum: removeAtLeader, request: "remove a member", done: "a member was removed"}
	case bootstrap.Update:
		return effect{quorum: update, request: "update a member's address", done: "this board's address was updated in the member list"}
	case bootstrap.Transfer:
		return effect{quorum: transfer, request: "transfer the leadership", done: "leadership was transferred to another voter"}
	case bootstrap.Fence:
		return effect{quorum: fence, request: "block writes", done: "writes to the cluster are now blocked"}
	case bootstrap.Unfence:
		return effect{quorum: unfence, request: "allow writes again", done: "the cluster accepts writes again"}
	case bootstrap.ClearCorrupt:
		return effect{quorum: clearCorrupt, request: "clear the CORRUPT alarm", done: "etcd's CORRUPT alarm was cleared"}
	case bootstrap.TakeRestartLock:
		return effect{quorum: takeRestartLock, request: "grant the restart lock", done: "this board acquired the restart lock"}
	case bootstrap.ReleaseRestartLock:
		return effect{quorum: releaseRestartLock, request: "release the restart lock", done: "this board released the restart lock"}
	}
	return effect{local: func(*Agent, context.Context, bootstrap.Action) error {
		return fmt.Errorf("this version of Muster does not support the action %q. This is a bug. Collect a bug "+
			"report with `agent report`", v)
	}}
}

// act executes one action. Effects are idempotent, so a failed one is retried when a later iteration decides on it
// again.
func (a *Agent) act(ctx context.Context, act bootstrap.Action) {
	err := errors.Join(a.board.updateFingerprints(), a.board.updateRecord(a.fleet.activeProfile()))
	a.changer.refusal.decided(act)
	if act.Do == bootstrap.RestartAgent {
		if !a.restart.request.Since.IsZero() || !a.rollouts.Spare() {
			a.restart.over = true
			return
		}
		act.Do = bootstrap.Wait
	}
	if a.fleet == nil {
		a.reports.failed(act, err)
		return
	}
	err = errors.Join(err, a.reconcile(ctx))
	switch e := effectOf(act.Do); {
	case err != nil && !e.despiteErrors, e.exclusive && (a.changer.busy || a.pruner.busy):
	case e.quorum != nil:
		// handleChangeResult reports the result.
		a.startQuorumChange(ctx, act)
		return
	default:
		err = errors.Join(err, e.local(a, ctx, act))
	}
	a.reports.failed(act, err)
}

// reconcile updates everything that follows from the state regardless of the decision: the stored raft timing, the
// founding refusal, the gossip metadata, the targets of monitor and local endpoint, and the certificates. It runs in
// every iteration.
func (a *Agent) reconcile(ctx context.Context) error {
	err := a.board.saveRaftTiming()
	f := a.fleet
	f.agree.setRefusal(bootstrap.FoundingRefusal(a.board.state))
	if f.peers.gossip != nil && f.peers.id != a.board.gossipID() {
		err = errors.Join(err, f.closeGossip(ctx))
		f.startGossip(ctx, &a.board, a.etcd)
	}
	if f.peers.gossip != nil {
		f.peers.show(f.metadata(&a.board, a.etcd))
		a.watch.shows(f.peers.gossip, f.peers.shown)
		f.agree.acceptConfirmedPlans()
		f.agree.spreadPlan(a.board.state.Now, f.peers.list())
		a.witness.askWitnesses(a.board.state, f)
		f.announceSnapshots(&a.board)
		f.ledger.Spread(a.board.state.Peers)
		f.reportBlockedPorts(a.board.state)
		f.spreadBackups()
		f.shareAccessChoice()
		f.updateDepartures(&a.board)
		err = errors.Join(err, f.rotator.Sync(a.board.forRotation()))
	}
	f.callInDistress(ctx, &a.board)
	a.etcd.Prelaunch(bootstrap.FoundsSoon(a.board.state))
	f.updateTargets(&a.board, a.etcd)
	f.enforceAccess(ctx, a.board.state, a.server)
	f.auditor.Check(a.board.state)
	f.ledger.Add(bootstrap.Rewound(a.board.state, f.monitor.Rewind()))
	err = errors.Join(err, a.board.noteListed(f.profile, a.board.state.Now))
	f.applyRevocations(a.etcd)
	a.etcd.SetWeakest(bootstrap.CapacityOf(a.board.state).WeakestMember)
	return errors.Join(err, f.recheckCertificates(&a.board))
}
