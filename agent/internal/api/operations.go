package api

import (
	"context"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/internal/resumable"
	"muster/agent/internal/wake"
	"muster/bootstrap"
)

// resumedPatience is how long a deletion that the board resumes by itself may make no progress.
const resumedPatience = 2 * time.Minute

// Operations handles [control.GetOperations].
func (s *Server) Operations(context.Context) (control.Operations, error) {
	v, err := s.inFleet()
	if err != nil {
		return control.Operations{}, err
	}
	return control.Operations{Board: v.State.Self.ID, Operations: v.Operations.All()}, nil
}

// lastIfRemote lets an operation from another machine outlive this agent. A command on the board ends with the board.
func lastIfRemote(ctx context.Context, run *resumable.Run) {
	if _, remote := control.CallerOf(ctx); remote {
		run.EnableAutoResume(func() bool { return control.HungUp(ctx) })
	}
}

// ResumeLeft resumes the operations from other machines that an earlier run of the agent has left, and returns when
// there are none.
func (s *Server) ResumeLeft(ctx context.Context, tracker *resumable.Tracker, log zerolog.Logger) {
	for wake.Sleep(ctx, time.Second) {
		v := s.Current()
		if v == nil || v.Operations != tracker {
			continue
		}
		left := tracker.Interrupted()
		if len(left) == 0 {
			return
		}
		if !mayResume(v.State) || len(v.Target.Endpoints) == 0 {
			continue
		}
		o := left[0]
		tracker.ResumeInterrupted(o.ID, func() {
			var err error
			if o.Command == bootstrap.CommandDelete {
				_, err = s.Delete(ctx, control.Deleting{Resume: o.ID, Patience: resumedPatience}, func(control.Deleted) {})
			} else {
				_, err = s.Restore(ctx, control.Restoring{Resume: o.ID}, nil)
			}
			log.Warn().Err(err).Str("operation", o.ID).Msg("resumed a deletion or restore that the agent's restart had " +
				"interrupted. No action is needed unless this line includes an error. In that case, run `agent status`")
		})
	}
}

// mayResume waits for a quorum, and for the other boards: the owner may have dismissed the operation there meanwhile,
// and they send their ledger at first contact.
func mayResume(s bootstrap.State) bool {
	return bootstrap.QuorumAnswers(s) && !bootstrap.StillLooks(s) &&
		(len(s.Cluster.Members) == 1 || slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool { return p.Alive }))
}
