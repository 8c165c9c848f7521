package main

import (
	"context"
	"fmt"

	"muster/agent/control"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/rollouts/orders"
	"muster/internal/settings"
)

// settingsDigest stands for "profile back", or for "profile apply" with these values.
func settingsDigest(order control.EditionOrder) string {
	if order.Back {
		return remote.Digest("profile back")
	}
	return remote.Digest("profile apply", settings.Values(order.Values).String())
}

func valuesDigest(values map[string]string) string {
	return remote.Digest(settings.Values(values).String())
}

// rememberEdition notes on a laptop which edition an order is to make.
func (a *app) rememberEdition(ctx context.Context, order control.EditionOrder, before control.Editions) error {
	if a.laptop.fleet == nil {
		return nil
	}
	p, err := a.client().Rollout(ctx)
	if err != nil {
		return err
	}
	last := before.Desired.Number
	if p.Newest != nil { // it may have failed
		last = max(last, p.Newest.Number)
	}
	a.laptop.fleet.Remember(settingsDigest(order), remote.Sent{ID: valuesDigest(order.Values), Number: last + 1})
	return nil
}

// isNewest reports whether the fleet's last edition is the one that was sent. The values of a failed one are unknown.
func isNewest(sent remote.Sent, e control.Editions, p control.Rollout) bool {
	if n := p.Newest; n != nil && (n.Number > sent.Number || n.State == "failed" && n.Number == sent.Number) {
		return n.Number == sent.Number
	}
	return e.Desired.Number == sent.Number && valuesDigest(e.Desired.Values) == sent.ID
}

// repeatedEdition follows the edition that the same command on this laptop has ordered and not seen to end. Unless
// that or an error ends the command, it returns false.
func (a *app) repeatedEdition(ctx context.Context, o applyOptions, order control.EditionOrder) (bool, error) {
	sent, found := a.laptop.fleet.Unseen(settingsDigest(order))
	if !found {
		return false, nil
	}
	e, err := a.client().Editions(ctx)
	if err != nil {
		return true, err
	}
	p, err := a.client().Rollout(ctx)
	if err != nil || !isNewest(sent, e, p) {
		return err != nil, err
	}
	// A board's own file may have been edited since, so a finished apply says nothing about the present settings.
	if !order.Back && p.Newest != nil && p.Newest.State == "done" {
		a.laptop.fleet.Forget(settingsDigest(order))
		return false, nil
	}
	// A second back would undo the first.
	if order.Back && !o.check && !sent.Recent() && p.Newest != nil && p.Newest.State != "open" {
		a.laptop.fleet.Forget(settingsDigest(order))
		return true, outdated(sent, fmt.Sprintf("had ordered settings edition %d, which is %s", sent.Number, p.Newest.State))
	}
	a.note(fmt.Sprintf("this command has ordered settings edition %d before, and gives no second order", sent.Number))
	if o.check {
		return true, a.sayln(onlyChecked)
	}
	return true, a.followEdition(ctx, o, orders.Fleet{}, order, e.Newest)
}
