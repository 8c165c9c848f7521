package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap"
)

func (a *app) claimVerb() *cobra.Command {
	return a.orderVerb(a.claim, &cobra.Command{
		Use:   "claim",
		Short: "Accept data that was created on other hardware as this board's own",
		Long: `The agent does not start etcd from data that was created on other hardware: the
card may be a copy, and one member must never run on two boards. Run this if the
data does belong to this board: you moved its card here, or changed its
hardware. The board keeps its ID, its member and its data, and etcd starts from
them. "agent yield" is the opposite.

Refused (exit code 5) while another running board has the same ID or the same
member, or if the data is this board's own already. This check does not see
boards that are off: make sure that the board from which the card came stays
off, or gets another card.`,
		Example: `  agent explain               why the board is on hold
  agent claim                 asks first
  agent claim --yes           from a script`,
		GroupID: groupMembers,
	})
}

func (a *app) claim(ctx context.Context, o orderOptions) error {
	client := a.client()
	before, err := client.StatusToOrder(ctx)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("%s is in the state %q: %s\nThe data on its disk becomes this board's own, and etcd starts "+
		"from it.",
		thisBoard(before), before.Board.StateWords(), sentence(before.Board.Why))
	if !slices.ContainsFunc(before.Boards, func(b control.BoardSeen) bool {
		return b.Alive && b.ID != before.Board.ID
	}) {
		text += "\nNo other board is seen now, so whether one of them uses this data is not known: only you can tell."
	}
	return a.confirmAndOrder(ctx, o, before, text, ordered{give: client.Claim, done: claimed,
		did: "the data belongs to this board now", not: "the data has not been claimed"})
}

// claimed tells whether the board takes the data on its disk for its own.
func claimed(s control.Status) bool { return s.Board.State != string(bootstrap.Clone) }
