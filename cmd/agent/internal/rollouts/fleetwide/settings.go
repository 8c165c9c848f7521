package fleetwide

import (
	"context"
	"fmt"
	"slices"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/profiles"
)

// Fleet is what the boards run with.
type Fleet struct {
	Editions control.Editions
	Boards   []settings.Board // this board first
	Reports  []control.Report // of Boards
	Gone     []string
	Failed   bool // the boards report that the last edition has failed
	Voters   int
	status   control.Status
}

// ReadFleet refuses a fleet that cannot take new settings now.
func ReadFleet(ctx context.Context, agent *control.Client) (f Fleet, err error) {
	AwaitPrevious(ctx, progressOf(agent))
	if f.Editions, err = agent.Ask(ctx, control.GetEditions); err != nil {
		return f, err
	}
	s, err := statusWithMembers(ctx, agent.Status)
	if err != nil {
		return f, err
	}
	for _, w := range s.Board.WarningDetails {
		if w.ID == problem.VersionTooOld.ID {
			return f, exit.Decline(w)
		}
	}
	if r := s.Rollout; r != nil {
		if err := refuseInProgress(*r); err != nil {
			return f, err
		}
		f.Failed = r.State == rollout.Stopped && r.Newest != nil && r.Newest.State == "failed"
	}
	f.status = s
	f.Voters = output.Voters(s)
	reports, err := agent.Ask(ctx, control.GetReports)
	if err != nil {
		return f, err
	}
	f.Reports, f.Gone = reports.Boards, slices.Concat(reports.Gone, reports.Silent)
	for _, r := range reports.Boards {
		f.Boards = append(f.Boards, settings.Board{ID: r.Board, Name: r.Name, Host: r.Host, Values: r.Settings})
	}
	return f, nil
}

// statusWithMembers refuses without a quorum. It asks for 3 s, because a status gives the cluster only 2 s, which a
// busy board can miss, and fails at once while the only voter restarts.
func statusWithMembers(ctx context.Context, ask func(context.Context) (control.Status, error)) (control.Status, error) {
	asking, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	for range poll.Every(asking, poll.Often) {
		if s, err := ask(ctx); err != nil || s.Members != nil {
			return s, err
		}
	}
	return control.Status{}, exit.Refuse("cannot reach a quorum of the cluster", problem.RolloutNoQuorum.Remedy())
}

// AdmitSettings refuses values that cannot or should not be rolled out. lines has the line of each key in the file.
// If the values come from the command line, file is "".
func AdmitSettings(p *profiles.Profile, file string, lines map[string]int, fleet Fleet) error {
	objections := p.Objections(lines, fleet.Boards, fleet.status.QuotaNeeded(!p.Heal.SpaceByOrder))
	if len(objections) == 0 {
		return nil
	}
	f := exit.Refuse("these settings cannot be rolled out", problem.NoBoardChanged.Remedy())
	for _, o := range objections {
		where := quote.Text(file)
		if line, set := lines[o.Key]; set {
			where += fmt.Sprint(":", line)
		}
		text := o.Key + ": " + o.Why
		if file != "" {
			text = where + ": " + text
		}
		f.Problems = append(f.Problems, problem.RequestRefused.Found(text).Because(o.Remedy))
	}
	return f
}

// verdictSpreads bounds the wait until all boards know that an edition is done. Until then, the next request is
// refused.
const verdictSpreads = 5 * time.Second

// Ended is shown each progress of a rollout, and reports whether the wait for it is over.
type Ended func(context.Context, control.Rollout) bool

// WatchEdition ends the wait when the edition has a verdict and no board changes any more.
func WatchEdition(id string) Ended {
	var begun bool // the agent's next pass shows the edition
	var number int64
	rolled := time.Now()
	return func(_ context.Context, p control.Rollout) bool {
		if begun = begun || p.Newest != nil && (p.Newest.ID == id || p.Newest.State == "open"); !begun ||
			p.Newest == nil {
			return false
		}
		if p.Newest.ID != id {
			// Another board's request has won, unless a laptop now asks a board that has not heard of the edition.
			return p.Newest.Number >= number
		}
		number = p.Newest.Number
		// A holder of the lock that is restarting may not have shown the kind of its change.
		rolls := p.Newest.State == "open" || p.RollsSettings() || p.State == rollout.Running && p.Kind == nil
		if rolls {
			rolled = time.Now()
		}
		lags := (p.Newest.State == "failed" || time.Since(rolled) < verdictSpreads) &&
			slices.ContainsFunc(p.Boards, func(b rollout.BoardProgress) bool { return b.Step == "uninformed" })
		return p.State == rollout.Halted || !rolls && !lags
	}
}

// wayBack says whether the boards run the settings that they had before the request.
func (f Fleet) wayBack(ctx context.Context, agent *control.Client) problem.Remedy {
	reports, err := agent.Ask(ctx, control.GetReports)
	if err != nil || len(reports.Silent) > 0 || len(f.Boards) == 0 {
		return problem.Hint(`run "agent status" to check that all boards have rolled back to the previous settings`)
	}
	var kept, ids []string
	for _, r := range reports.Boards {
		if slices.ContainsFunc(f.Boards, func(b settings.Board) bool {
			return b.ID == r.Board && len(b.Values.Differing(r.Settings)) > 0
		}) {
			kept, ids = append(kept, r.Name), append(ids, r.Board)
		}
	}
	if len(kept) > 0 {
		return problem.Hint(`[there] {BOARDS} did not roll back. Run "agent status" there to see why`,
			settings.Some(kept)).At(ids...)
	}
	return problem.Hint("all online boards have rolled back to the previous settings")
}

// Outcome fails unless the edition has passed by its last progress p. It returns the boards that must still catch up.
func (f Fleet) Outcome(ctx context.Context, agent *control.Client, id string, p control.Rollout) ([]string, error) {
	switch {
	case p.Newest.ID != id:
		return nil, exit.Fail("another command applied different settings at the same time, and they replaced yours",
			problem.Hint(`run "agent profile show" to see the current settings, and apply yours again if you still `+
				"need them"))
	case p.Newest.State == "failed" && p.State == rollout.Stopped:
		return nil, exit.Fail(p.Text, f.wayBack(ctx, agent).Then(p.Remedy()))
	case p.Newest.State == "failed":
		return nil, exit.Fail("the change was cancelled", f.wayBack(ctx, agent))
	}
	late := f.Gone // this board may have restarted since, and forgotten them
	for _, b := range p.Boards {
		late = slices.DeleteFunc(late, func(name string) bool { return name == b.Name })
		if b.Step == "off" || b.Step == string(rollout.StepSkipped) {
			late = append(late, b.Name)
		}
	}
	return late, nil
}
