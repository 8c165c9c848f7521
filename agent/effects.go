package agent

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// effect is how a verb is carried out: on this board, or through the quorum.
type effect struct {
	here func(*Agent, context.Context, bootstrap.Action) error
	// anyway: also when something that belongs to every pass has failed.
	anyway bool
	// alone: not beside a change through the quorum, nor while the archive is cleared, which rests on an answer from
	// before.
	alone bool

	// quorum makes the one change. It is called beside the loop.
	quorum func(context.Context, *etcd.Client, monitor.Target, etcd.MemberList, *outcome) error
	done   string // what is logged then
}

// effectOf finds the effect of a verb. That of one that is missing here is an error.
func effectOf(v bootstrap.Verb) effect {
	switch v {
	case bootstrap.Wait, bootstrap.Hold:
		return effect{here: func(a *Agent, ctx context.Context, act bootstrap.Action) error {
			a.pruner.prune(ctx, &a.board, a.fleet.profile.Heal.ArchiveKeep, act)
			return nil
		}, anyway: true}
	case bootstrap.Propose:
		return effect{here: func(a *Agent, _ context.Context, act bootstrap.Action) error {
			a.fleet.propose(&a.board, act.Boards)
			return nil
		}, anyway: true}
	case bootstrap.Start:
		return effect{here: (*Agent).start}
	case bootstrap.RestartEtcd:
		return effect{here: (*Agent).restartEtcd, anyway: true}
	case bootstrap.Stop:
		return effect{here: (*Agent).stop, anyway: true}
	case bootstrap.SetAside:
		return effect{here: (*Agent).archiveData, alone: true}
	case bootstrap.Readdress:
		return effect{here: func(a *Agent, ctx context.Context, act bootstrap.Action) error {
			return a.board.readdress(ctx, act)
		}, alone: true}
	case bootstrap.Pledge:
		return effect{here: (*Agent).recordIntent, alone: true}
	case bootstrap.Claim:
		return effect{here: func(a *Agent, _ context.Context, _ bootstrap.Action) error {
			return a.board.claim(&a.orders)
		}, alone: true}
	case bootstrap.TakePlan:
		return effect{here: func(a *Agent, _ context.Context, act bootstrap.Action) error {
			return a.fleet.takePlan(&a.board, *act.Plan)
		}, alone: true}
	case bootstrap.Advance:
		return effect{here: (*Agent).advance, anyway: true}
	case bootstrap.Add:
		return effect{quorum: addLearner, done: "a learner was added"}
	case bootstrap.Promote:
		return effect{quorum: promote, done: "a learner became a voter"}
	case bootstrap.Remove:
		return effect{quorum: removeAtLeader, done: "a member was removed"}
	case bootstrap.Update:
		return effect{quorum: update, done: "the quorum lists this board at its address"}
	case bootstrap.Transfer:
		return effect{quorum: transfer, done: "leadership was handed over"}
	case bootstrap.Fence:
		return effect{quorum: fence, done: "the cluster takes no writes"}
	case bootstrap.Unfence:
		return effect{quorum: unfence, done: "the cluster takes writes again"}
	case bootstrap.TakeTurn:
		return effect{quorum: takeRestartLock, done: "this board holds the restart lock"}
	case bootstrap.ReleaseTurn:
		return effect{quorum: releaseRestartLock, done: "this board has given the restart lock back"}
	}
	return effect{here: func(*Agent, context.Context, bootstrap.Action) error {
		return fmt.Errorf("nothing is known to do for %q", v)
	}}
}

// propose asks the boards that are seen to agree on a plan.
func (f *fleet) propose(s *board, boards []string) {
	if f.peers.gossip != nil {
		f.agree.machine.SetHeartbeat(int(bootstrap.FoundingPace(s.state)))
		f.agree.machine.SetOrder(bootstrap.Suited(s.state))
		f.agree.machine.SetRestorer(bootstrap.Restorer(s.state))
		f.agree.propose(f.peers.gossip, boards)
		s.patience = rand.N(time.Second)
	}
}

// claim takes this machine for the one that the identity and the data on disk belong to. Killed
// between the two writes, the board still holds, and its owner gives the order again.
func (s *board) claim(o *orders) error {
	next := s.record
	next.Fingerprints, next.Origin = slices.Clone(s.hardware.Fingerprints), bootstrap.Origin{}
	if s.disk.State == bootstrap.DiskMember || s.disk.State == bootstrap.DiskDamaged {
		if err := s.dir.SignData(next); err != nil {
			return err
		}
	}
	if err := s.dir.Keep(&s.record, next); err != nil {
		return err
	}
	o.Order = ""
	s.inspect()
	s.log.Warn().Str("board", next.ID).Str("member", s.disk.Member).
		Msg("its owner claimed the data on this disk for this board")
	return nil
}

// The changes through the quorum.

func addLearner(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) (err error) {
	act := out.action
	out.seat = bootstrap.Seat{Board: act.Board, Life: act.Life}
	out.seat.Member, err = c.AddLearner(ctx, act.PeerURL)
	return err
}

func promote(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) error {
	return c.Promote(ctx, out.action.Target)
}

// removeAtLeader asks the leader itself to remove a member. Any member takes the
// request, and counts who is connected as seen from there (etcd v3.7.3
// server/etcdserver/server.go, mayRemoveMember): one that leaves would count
// voters that reach each other through nobody else.
func removeAtLeader(ctx context.Context, c *etcd.Client, t monitor.Target, list etcd.MemberList, out *outcome) error {
	id := out.action.Target
	leads := ""
	for _, url := range t.Endpoints {
		if s, err := c.Status(ctx, url); err == nil && s.Leader != "" {
			leads = s.Leader
			break
		}
	}
	i := slices.IndexFunc(list.Members, func(m etcd.Member) bool { return m.ID == leads && len(m.ClientURLs) > 0 })
	if i < 0 {
		return fmt.Errorf("remove member %s: %w: nobody that answers says who leads", id, etcd.ErrNotLeader)
	}
	t.Endpoints = list.Members[i].ClientURLs
	leader, err := etcd.Dial(t.Client())
	if err != nil {
		return err
	}
	defer leader.Close()
	return leader.Remove(ctx, id)
}

func update(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) error {
	return c.UpdatePeerURL(ctx, out.action.Target, out.action.PeerURL)
}

func transfer(ctx context.Context, c *etcd.Client, t monitor.Target, list etcd.MemberList, out *outcome) error {
	leader := t.Local
	for _, m := range list.Members {
		if m.ID == out.action.From && len(m.ClientURLs) > 0 {
			leader = m.ClientURLs[0]
		}
	}
	return c.MoveLeader(ctx, leader, out.action.Target)
}

func fence(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, _ *outcome) error {
	return c.Fence(ctx)
}

func unfence(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, _ *outcome) error {
	return c.Unfence(ctx)
}

func takeRestartLock(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) (err error) {
	out.turn, err = c.TakeTurn(ctx, out.action.Target, restartLockTTL)
	return err
}

func releaseRestartLock(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) error {
	had, err := c.ReleaseTurn(ctx, out.action.Target)
	out.idle = !had
	return err
}
