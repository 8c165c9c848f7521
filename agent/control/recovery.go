package control

import (
	"context"

	"muster/bootstrap"
)

// Recovery is what goes with the order to make a new cluster from data of one that lost its quorum for good.
type Recovery struct {
	Gone []string `json:"gone"` // boards that never come back, by name or ID
	// From is a snapshot of this board, or the board whose data is taken, by name or ID; "" the board whose data is the
	// newest.
	From   string `json:"from"`
	Cancel bool   `json:"cancel"` // the order that was given to this board before is called off
	Check  bool   `json:"check"`  // nothing is ordered: it is only asked whether that would be refused
	// Replace lets the snapshot in From replace a cluster that works and has taken writes.
	Replace bool `json:"replace"`
	// OtherFleet accepts a snapshot in From that was taken in a fleet of another name.
	OtherFleet bool `json:"other_fleet"`
}

// Heir is the board that makes the new cluster.
type Heir struct {
	Name string `json:"name"`
	Here bool   `json:"here"` // it is the one that was asked
	Why  string `json:"why"`  // what it says of the cluster
	// Others are the boards that have data as well, with the last entry of each log, such as "pi-2 (2/1011)".
	Others []string `json:"others"`
	Entry  string   `json:"entry"` // the last one of its own log: term/index; "" not known
	Lacks  []string `json:"lacks"` // what the new cluster will not have, a sentence each

	// Of an order to start from a snapshot:
	Snapshot *Snapshot `json:"snapshot"`
	Replaces string    `json:"replaces"` // the ID of a cluster that works and gives way; "" none
	Empty    bool      `json:"empty"`    // no key was ever written to that cluster
}

// Recover orders the board with the newest data to make a new cluster from that, or only asks whether it would. The
// error wraps ErrRefused, with the reason, while the old cluster works or still can.
func (c *Client) Recover(ctx context.Context, how Recovery) (by Heir, err error) {
	return give[Heir](ctx, c, bootstrap.OrderRecover, how)
}
