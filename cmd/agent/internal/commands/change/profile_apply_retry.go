package change

import (
	"context"
	"fmt"

	"muster/agent/control"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/retry"
	"muster/cmd/agent/internal/rollouts/orders"
	"muster/internal/problem"
	"muster/internal/settings"
)

// settingsOrder is what a command asks of the fleet.
type settingsOrder struct {
	control.EditionOrder
	digest string // stands for the command and its values, so that a laptop recognizes a repetition
}

func valuesDigest(values map[string]string) string {
	return remote.Digest(settings.Values(values).String())
}

// rememberSettings notes on a laptop which edition an order is to make.
func (g *Group) rememberSettings(ctx context.Context, order settingsOrder, before control.Editions) error {
	if g.Laptop.Fleet == nil {
		return nil
	}
	p, err := g.Client().Rollout(ctx)
	if err != nil {
		return err
	}
	last := before.Desired.Number
	if p.Newest != nil { // it may have failed
		last = max(last, p.Newest.Number)
	}
	g.Laptop.Fleet.Remember(order.digest, remote.Sent{ID: valuesDigest(order.Values), Number: last + 1})
	return nil
}

// isNewest reports whether the fleet's last edition is the one that was sent. The values of a failed one are unknown.
func isNewest(sent remote.Sent, e control.Editions, p control.Rollout) bool {
	if n := p.Newest; n != nil && (n.Number > sent.Number || n.State == "failed" && n.Number == sent.Number) {
		return n.Number == sent.Number
	}
	return e.Desired.Number == sent.Number && valuesDigest(e.Desired.Values) == sent.ID
}

// followEarlierSettings follows the edition that the same command on this laptop has ordered and not seen to end.
// Unless that or an error ends the command, it returns false.
func (g *Group) followEarlierSettings(ctx context.Context, o applyOptions, order settingsOrder) (bool, error) {
	sent, found := g.Laptop.Fleet.Unseen(order.digest)
	if !found {
		return false, nil
	}
	e, err := g.Client().Editions(ctx)
	if err != nil {
		return true, err
	}
	p, err := g.Client().Rollout(ctx)
	if err != nil {
		return true, err
	}
	// A second back would undo the first. A second apply compares its file with the boards, whose own files may have
	// changed.
	run := retry.EarlierRun{Key: order.digest, Sent: sent, Outcome: retry.Running, Idempotent: !order.Back}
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
	return true, g.followSettings(ctx, o, orders.Fleet{}, order, e.Newest)
}
