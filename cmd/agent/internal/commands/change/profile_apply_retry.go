package change

import (
	"context"
	"fmt"
	"maps"

	"muster/agent/control"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/retry"
	"muster/cmd/agent/internal/rollouts/fleetwide"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/profiles"
)

// settingsRequest is what a command asks of the fleet.
type settingsRequest struct {
	control.EditionRequest
	digest string // stands for the command and its values, so that a laptop recognizes a repetition
	// typed has the arguments of "profile set", from which its revision is made.
	typed settings.Values
}

func valuesDigest(values map[string]string) string {
	return remote.Digest(settings.Values(values).String())
}

// rememberSettings records on a laptop which edition a request is about to create.
func (g *Group) rememberSettings(ctx context.Context, request settingsRequest, before control.Editions) error {
	if g.Laptop.Fleet == nil {
		return nil
	}
	p, err := g.Client().Ask(ctx, control.GetRollout)
	if err != nil {
		return err
	}
	last := before.Desired.Number
	if p.Newest != nil { // it may have failed
		last = max(last, p.Newest.Number)
	}
	g.Laptop.Fleet.Remember(request.digest, remote.Sent{ID: valuesDigest(request.Values), Number: last + 1})
	return nil
}

// isNewest reports whether the fleet's last edition is the one that was sent. The values of a failed one are unknown.
func isNewest(sent remote.Sent, e control.Editions, p control.Rollout) bool {
	if n := p.Newest; n != nil && (n.Number > sent.Number || n.State == "failed" && n.Number == sent.Number) {
		return n.Number == sent.Number
	}
	return e.Desired.Number == sent.Number && valuesDigest(e.Desired.Values) == sent.ID
}

// followEarlierSettings follows an edition that an earlier run of the same command on this laptop requested, but did
// not see end. It returns false unless that edition or an error ends the command.
func (g *Group) followEarlierSettings(ctx context.Context, o applyOptions, request settingsRequest) (bool, error) {
	sent, found := g.Laptop.Fleet.Unseen(request.digest)
	if !found {
		return g.followRunningSettings(ctx, o, request)
	}
	e, err := g.Client().Ask(ctx, control.GetEditions)
	if err != nil {
		return true, err
	}
	p, err := g.Client().Ask(ctx, control.GetRollout)
	if err != nil {
		return true, err
	}
	// A second back would undo the first. A second apply compares its file with the boards, whose own files may have
	// changed.
	run := retry.EarlierRun{Key: request.digest, Sent: sent, Outcome: retry.Running, Idempotent: !request.Back}
	var state string
	switch n := p.Newest; {
	case n != nil && n.Number > sent.Number:
		run.Outcome, run.Superseded, state = retry.Unknown, true, "superseded by a newer one"
	case !isNewest(sent, e, p):
		run.Outcome = retry.NoEffect
	case n == nil || n.Number < sent.Number: // the board's next pass shows it
	case n.State == "done":
		run.Outcome, state = retry.Done, "done"
	case n.State == "failed":
		run.Outcome, state = retry.RolledBack, "rolled back"
	}
	// --check must leave the report to the command itself.
	if !o.check || run.Action() == retry.StartAgain {
		report := run.Report(fmt.Sprintf("it had requested settings revision %d, which is now %s", sent.Number, state),
			problem.Remedy{})
		if follows, err := run.Follows(g.Laptop.Fleet, report); !follows {
			return err != nil, err
		}
	}
	g.Note(fmt.Sprintf("an earlier run of this command already requested settings revision %d, so a second one is "+
		"not created", sent.Number))
	if o.check {
		return true, g.Println(onlyChecked)
	}
	return true, g.followSettings(ctx, o, fleetwide.Fleet{}, request, e.Newest)
}

// followRunningSettings is followEarlierSettings without a record of the earlier command, as on a board. It follows the
// revision that is being rolled out if that has the command's values.
func (g *Group) followRunningSettings(ctx context.Context, o applyOptions, request settingsRequest) (bool, error) {
	if request.Back {
		return false, nil
	}
	p, err := g.Client().Ask(ctx, control.GetRollout)
	if err != nil || p.State != rollout.Running || p.Newest == nil || p.Newest.State != "open" {
		return false, nil // fleetwide.ReadFleet reports any error
	}
	e, err := g.Client().Ask(ctx, control.GetEditions)
	if err != nil {
		return true, err
	}
	reports, err := g.Client().Ask(ctx, control.GetReports)
	if err != nil {
		return true, err
	}
	if e.Newest != p.Newest.ID || e.Desired.Number != p.Newest.Number || !request.isIn(e.Desired, reports.Boards) {
		return false, nil
	}
	g.noteFollowing(rollout.Change{Kind: rollout.Settings, To: fmt.Sprint(e.Desired.Number)})
	if o.check {
		return true, g.Println(onlyChecked)
	}
	return true, g.followSettings(ctx, o, fleetwide.Fleet{Gone: reports.Gone}, request, e.Newest)
}

// isIn reports whether a revision has all values of the command.
func (request settingsRequest) isIn(e control.Edition, boards []control.Report) bool {
	wanted := settings.Values(request.Values)
	if request.typed != nil && len(boards) > 0 {
		p, err := profiles.Assign(boards[0].Settings, request.typed)
		if err != nil || p == nil {
			return false
		}
		wanted = valuesOf(request.typed.Keys(), p.Settings())
	}
	return len(wanted) > 0 && maps.Equal(wanted, valuesOf(wanted.Keys(), e.Values))
}
