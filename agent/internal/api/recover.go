package api

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/spelling"
)

var errUnanswered = errors.New("the board that the order was passed to did not answer")

// Recover orders the creation of a new cluster. The owner may call it on any board: that board asks all others for
// their log positions, and forwards the order to the one with the newest data.
func (s *Server) Recover(ctx context.Context, r control.Recovery) (by control.Heir, refusal string, err error) {
	o := Order{Kind: bootstrap.OrderRecover, Check: r.Check, Cancel: r.Cancel,
		Succession: bootstrap.Succession{Gone: r.Gone, From: r.From}}
	if r.Cancel {
		refusal, err = s.submit(ctx, o)
		return control.Heir{Here: true}, refusal, err
	}
	defer func() {
		if refusal != "" {
			refusal += s.view.Load().mistypedBoards(r)
		}
	}()
	reports, err := s.Reports(ctx)
	if err != nil {
		return control.Heir{}, "", err
	}
	if slices.Contains(reports.Older, r.From) {
		return control.Heir{}, r.From + " runs an older version of Muster, which cannot make a new cluster; upgrade " +
			"it, run `agent service restart --now` there, and run the command again", nil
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
			return by, err.Error(), nil
		}
		if refusal := backups.PrepareRecovery(ctx, r, &o.Succession, &by); refusal != "" {
			return by, refusal, nil
		}
	}
	if by.Here {
		refusal, err = s.submit(ctx, o)
		return by, refusal, err
	}
	refusal, err = s.forward(ctx, source.Board, Consultation{Recover: &ForwardedRecovery{r.Check, o.Succession}})
	switch {
	case errors.Is(err, errUnanswered):
		err = fmt.Errorf("%s has the newest data and did not answer; run `agent recover` again", source.Name)
	case refusal != "":
		refusal = source.Name + " refuses: " + refusal
	}
	return by, refusal, err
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
			clauses += fmt.Sprintf("; no board is called %q%s", word, meant)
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
