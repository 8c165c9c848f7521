package backup

import (
	"context"
	"fmt"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/retry"
	"muster/internal/problem"
)

// lastRecovery is the one place for all recoveries: the cluster of a later one must not count for an earlier one.
const lastRecovery = "recovery"

// recoveryDigest leaves --gone out: the owner may have to name further boards.
func (g *Group) recoveryDigest(how control.Recovery) (digest string, piped bool) {
	source, piped := g.sourceName(how.From)
	return remote.Digest("recover", source, fmt.Sprint(how.Replace)), piped
}

// sentRecovery notes the cluster that a recovery is to succeed.
func sentRecovery(digest string, before control.Status) remote.Sent {
	sent := remote.Sent{ID: digest, Board: control.Whereabouts{ID: before.Board.ID, Name: before.Board.Name}}
	if generation := before.Cluster.Generation; generation != nil {
		sent.Number = int64(*generation)
	}
	return sent
}

// recoveryTaken reports whether a recovery that was sent is under way, or has made its cluster. Without --replace a
// cluster that does not work may be recovered again: the boards refuse that while it can do harm.
func recoveryTaken(sent remote.Sent, replace bool, s control.Status) (underWay, made bool) {
	c := s.Cluster
	made = c.Generation != nil && int64(*c.Generation) > max(sent.Number, 1) &&
		(replace || c.Quorum != nil && *c.Quorum)
	return s.Board.State == string(bootstrap.Recover) || recoveringBoard(s) != "", made
}

// recoveringBoard returns the name of a board that is performing a recovery, or "".
func recoveringBoard(s control.Status) string {
	for _, b := range s.Boards {
		if b.Alive && b.State != nil && *b.State == string(bootstrap.Recover) {
			return b.Name
		}
	}
	return ""
}

// earlierProgress begins to follow a recovery that another run of the command has requested.
func earlierProgress(now control.Status) *recoveryProgress {
	source := recoveringBoard(now)
	return &recoveryProgress{before: now, source: source, begun: source != ""}
}

// earlierOver reports whether that recovery's cluster works, or the recovery was cancelled. An agent that has restarted
// may show the old cluster before it resumes the recovery, so that does not count as a cancellation.
func (p *recoveryProgress) earlierOver(sent remote.Sent, s control.Status) bool {
	_, made := recoveryTaken(sent, true, s)
	_, works := recoveryTaken(sent, false, s)
	p.calledOff = !made && s.Board.AgentRun == p.before.Board.AgentRun && p.abandoned(s)
	return works || p.calledOff
}

// followEarlierRecovery follows a recovery that an earlier run of the same command on this laptop requested, but did
// not see end. It returns false unless that recovery or an error ends the command.
func (g *Group) followEarlierRecovery(ctx context.Context, o cli.OperationOptions, digest string, piped,
	replace bool) (bool, error) {
	fleet := g.Laptop.Fleet
	sent, found := fleet.Unseen(lastRecovery)
	if !found || sent.ID != digest {
		return false, nil
	}
	back := fleet.Prefer(sent.Board) // which knows first
	now, err := g.Client().StatusForChange(ctx)
	if err != nil {
		return true, err
	}
	run := retry.EarlierRun{Key: lastRecovery, Sent: sent, Outcome: retry.Running, Piped: piped}
	switch underWay, made := recoveryTaken(sent, replace, now); {
	case made:
		// Boards without a cluster continue with the generations of the snapshot, which may be any.
		run.Outcome, run.Superseded = retry.Done, sent.Number > 0 && int64(*now.Cluster.Generation) > sent.Number+1
	case !underWay:
		run.Outcome = retry.NoEffect
	}
	if follows, err := run.Follows(fleet, run.Report("a recovery has started since then", problem.Remedy{})); !follows {
		back()
		return err != nil, err
	}
	g.Note("an earlier run of this command already requested a recovery, so a second one is not started. Waiting for " +
		"that recovery")
	progress := earlierProgress(now)
	what := cli.Operation{
		Send: func(context.Context) error { return nil },
		Done: func(s control.Status) bool { return progress.earlierOver(sent, s) },
		Verify: func() error {
			if progress.calledOff {
				return recoveryCancelled()
			}
			return nil
		},
		Success: recovered, Incomplete: notRecovered,
		TimeoutHint: problem.Note("the recovery continues on the boards, unless it was cancelled")}
	// If the new cluster has failed since, a recovery needs no --replace, and so is another command.
	if err = g.Perform(ctx, o, now, what); progress.calledOff {
		fleet.Forget(lastRecovery)
	}
	return true, err
}
