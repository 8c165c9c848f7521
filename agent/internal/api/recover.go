package api

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/spelling"
)

var errUnanswered = errors.New("the request was forwarded to another board, which did not respond")

// Recover orders the creation of a new cluster. The owner may call it on any board: that board asks all others for
// their log positions, and forwards the order to the one with the newest data.
// A refusal is an error: see [problem.Refused].
func (s *Server) Recover(ctx context.Context, r control.Recovery) (by control.Heir, refusal string, err error) {
	if r.Cancel {
		return control.Heir{Here: true}, "", s.give(ctx, Order{Kind: bootstrap.OrderRecover, Cancel: true})
	}
	if !r.Check {
		s.uploads.claim(r.From)
	}
	by, err = s.orderRecovery(ctx, r)
	if p := problem.Refused(err); p.ID != "" {
		p.Fault += s.view.Load().mistypedBoards(r)
		err = p.Err()
	}
	return by, "", err
}

func (s *Server) orderRecovery(ctx context.Context, r control.Recovery) (by control.Heir, err error) {
	o := Order{Kind: bootstrap.OrderRecover, Check: r.Check, Succession: bootstrap.Succession{Gone: r.Gone, From: r.From}}
	reports, err := s.Reports(ctx)
	if err != nil {
		return by, err
	}
	if slices.Contains(reports.Older, r.From) {
		return by, problem.SourceTooOld.Refuses(r.From + " runs an older version of Muster, which cannot recover a cluster").Err()
	}
	o.LeastQuota, o.LeastQuotaOn = leastQuota(reports.Boards)
	source, others := chooseSource(&o.Succession, reports.Boards)
	by = control.Heir{Name: source.Name, Here: source.Board == reports.Boards[0].Board, Why: source.Why, Others: others}
	if source.LastEntry != nil {
		by.Entry = source.LastEntry.String()
	}
	if o.From != "" {
		backups, err := s.backups()
		if err != nil {
			return by, problem.OrderRefused.Found(err.Error()).Err()
		}
		if refusal := backups.PrepareRecovery(ctx, r, &o.Succession, &by); refusal.ID != "" {
			return by, refusal.Err()
		}
	}
	if newer := passedOver(s.view.Load().State, source, by.Snapshot); newer.ID != "" {
		by.Lacks = append(by.Lacks, newer.Text())
	}
	if by.Here {
		return by, s.confirmQuorum(ctx, s.give(ctx, o))
	}
	err = s.confirmQuorum(ctx,
		s.forwardOrder(ctx, source.Board, PeerQuery{Recover: &ForwardedRecovery{r.Check, o.Succession}}))
	switch p := problem.Refused(err); {
	case errors.Is(err, errUnanswered):
		err = problem.RecoverAgain.Remedy().For(fmt.Errorf("%s has the newest data, but did not respond", source.Name))
	case p.ID != "":
		p.Fault = source.Name + " refused the request: " + p.Fault
		err = p.Err()
	}
	return by, err
}

// passedOver describes rescued data that is newer than the snapshot or, if that is nil, than the source's own data.
func passedOver(s bootstrap.State, source control.Report, snapshot *control.Snapshot) problem.Problem {
	if snapshot != nil {
		return bootstrap.RescueBeyondSnapshot(s, snapshot.Revision)
	}
	var last bootstrap.Mark
	if source.LastEntry != nil {
		last = *source.LastEntry
	}
	return bootstrap.RescueBeyondLog(s, source.Board, last)
}

// confirmQuorum rewords a refusal that asserts a quorum, unless one answers the read that status makes. A member keeps
// its leader for seconds after the other voters have lost power.
func (s *Server) confirmQuorum(ctx context.Context, err error) error {
	cause := problem.Refused(err).Remedy.Cause()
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

// mistypedBoards returns a clause for each name in a refused order that is nearly a board's name.
func (v *View) mistypedBoards(r control.Recovery) (clauses string) {
	for _, word := range append([]string{r.From}, r.Gone...) {
		if meant := v.suggestBoard(word); word != "" && meant != "" {
			clauses += fmt.Sprintf(". There is no board named %q%s", word, meant)
		}
	}
	return clauses
}

// chooseSource adds the boards' log positions to an order, and picks the board that creates the new cluster. reports
// starts with this board's. others describes the logs of the remaining boards.
func chooseSource(o *bootstrap.Succession, reports []control.Report) (source control.Report, others []string) {
	o.Survivors = map[string]bootstrap.Mark{}
	for _, r := range reports {
		if r.LastEntry != nil {
			o.Survivors[r.Board] = *r.LastEntry
		}
	}
	board := bootstrap.RecoverySource(o.Survivors)
	for _, r := range reports {
		if o.From != "" && (o.From == r.Name || o.From == r.Board) {
			board, o.From, o.Chosen = r.Board, "", true
			break
		}
	}
	source = reports[0]
	// No board offers its data while the cluster works. A voter can say so, but a standby only knows that it has none.
	voter := slices.IndexFunc(reports, func(r control.Report) bool { return r.Role == "voter" })
	if board == "" && source.Role == "standby" && voter >= 0 {
		board = reports[voter].Board
	}
	for _, r := range reports {
		if r.Board == board && o.From == "" {
			source = r
		}
	}
	for _, r := range reports {
		if r.LastEntry != nil && r.Board != source.Board {
			others = append(others, fmt.Sprintf("%s (%s)", r.Name, r.LastEntry))
		}
	}
	return source, others
}
