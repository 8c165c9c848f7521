package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/spelling"
)

var errUnanswered = errors.New("the request was forwarded to another board, which did not respond")

// ForwardedRecovery is a recovery request for the board that has the source.
type ForwardedRecovery struct {
	Check bool `json:"check"`
	bootstrap.Succession
	// Request is what the operator asked for. It is set only if the source is a snapshot.
	Request *control.Recovery `json:"request,omitempty"`
}

// Recover requests the creation of a new cluster. The owner may call it on any board: that board asks all others for
// their log positions, and forwards the request to the one with the newest source. A refusal is an error: see
// [problem.Refused].
func (s *Server) Recover(ctx context.Context, r control.Recovery) (by control.RecoverySource, err error) {
	if r.Cancel {
		return control.RecoverySource{Here: true}, s.give(ctx, Request{Kind: bootstrap.RequestRecover, Cancel: true})
	}
	if !r.Check {
		s.uploads.claim(r.From)
	}
	by, err = s.requestRecovery(ctx, r)
	if p := problem.Refused(err); p.ID != "" {
		p.Fault += s.view.Load().mistypedBoards(r)
		err = p.Err()
	}
	return by, err
}

func (s *Server) requestRecovery(ctx context.Context, r control.Recovery) (by control.RecoverySource, err error) {
	reports, err := s.Reports(ctx)
	if err != nil {
		return by, err
	}
	v := s.view.Load()
	state := v.State
	if v.Backups != nil {
		state.Kept = v.Backups.Inventory() // a file may have been uploaded since the loop looked
	}
	state.Succession = successionOf(r, reports.Boards)
	choice := bootstrap.ChooseSource(state, r.From, respondents(reports.Boards))
	request := recoveryRequest(r, choice)
	by = recoverySourceOf(choice.Board, choice.Name, reports.Boards)
	if by.Here {
		err = s.takeRecovery(ctx, request, &by)
	} else {
		err = s.forwardRecovery(ctx, choice.Board, request, &by)
	}
	if err = s.confirmQuorum(ctx, err); err != nil {
		return by, err
	}
	by.Lack(lossWarning(state, choice.Board, cmp.Or(by.Snapshot, by.SnapshotThere)))
	return by, choice.Refusal.Err()
}

// takeRecovery hands a request to this board's loop. If the source is a snapshot, it first checks that, and describes
// it in by.
func (s *Server) takeRecovery(ctx context.Context, f ForwardedRecovery, by *control.RecoverySource) error {
	o := Request{Kind: bootstrap.RequestRecover, Check: f.Check, Succession: f.Succession}
	if f.Request == nil {
		return s.give(ctx, o)
	}
	backups, err := s.backups()
	if err != nil {
		return problem.RequestRefused.Found(err.Error()).Err()
	}
	preparing, works := ctx, bootstrap.ClusterWorks(s.view.Load().State)
	if !works {
		// A surviving member accepts the question whether its cluster is empty, and never answers it.
		var cancel context.CancelFunc
		preparing, cancel = context.WithTimeout(ctx, time.Second)
		defer cancel()
	}
	refusal := backups.PrepareRecovery(preparing, *f.Request, &o.Succession, by)
	if refusal.Remedy.Cause == problem.SnapshotRotten.Code {
		go backups.Reassess(context.WithoutCancel(ctx), o.From)
		if o.Unnamed {
			refusal = refusal.Because(problem.NewestRotten.Remedy())
		}
	}
	if refusal.ID != "" {
		return refusal.Err()
	}
	if !works {
		by.Replaces = ""
	}
	return s.give(ctx, o)
}

// forwardRecovery is takeRecovery on another board.
func (s *Server) forwardRecovery(ctx context.Context, board string, f ForwardedRecovery, by *control.RecoverySource) error {
	answer, err := s.forwardQuery(ctx, board, PeerQuery{Recover: &f}, recoveryTimeout)
	if there := answer.RecoverySource; there != nil {
		by.SnapshotThere, by.Lacks, by.LackDetails = there.Snapshot, there.Lacks, there.LackDetails
	}
	switch p := problem.Refused(err); {
	case errors.Is(err, errUnanswered):
		return problem.RecoverAgain.Remedy().For(fmt.Errorf("%s has the newest data, but did not respond", by.Name))
	case p.ID != "":
		p.Fault = by.Name + " refused the request: " + p.Fault
		return p.Err()
	}
	return err
}

// recoveryTimeout is the wait for a board that checks a snapshot. Together with questionTimeout it stays below the
// client's limit.
const recoveryTimeout = 6 * time.Second

// confirmQuorum rewords a refusal that asserts a quorum, unless one answers the read that status makes. A member keeps
// its leader for seconds after the other voters have lost power.
func (s *Server) confirmQuorum(ctx context.Context, err error) error {
	cause := problem.Refused(err).Remedy.Cause
	if cause != problem.QuorumWorks.Code && cause != problem.LeaveInstead.Code ||
		s.view.Load().queryCluster(ctx, &s.clients).quorum {
		return err
	}
	return problem.QuorumLately.Refuses("a quorum is not reachable right now, but etcd still had a leader a moment ago").Err()
}

// leastQuota returns the smallest quota that a board tells, or 0. Any board may get a seat, and one full member stops
// all writes.
func leastQuota(reports []control.Report) (least int64, board string) {
	for _, r := range reports {
		if quota, err := spelling.Size(r.Settings["etcd.quota"]); err == nil && (least == 0 || quota < least) {
			least, board = quota, r.Name
		}
	}
	return least, board
}

// mistypedBoards returns a clause for each name in a refused request that is nearly a board's name.
func (v *View) mistypedBoards(r control.Recovery) (clauses string) {
	for _, word := range append([]string{r.From}, r.Gone...) {
		if meant := v.suggestBoard(word); word != "" && meant != "" {
			clauses += fmt.Sprintf(". There is no board named %q%s", word, meant)
		}
	}
	return clauses
}
