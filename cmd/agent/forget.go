package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
)

func (a *app) forgetVerb() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "forget BOARD…",
		Short: "Stop listing boards that are gone for good",
		Long: `Takes boards that are gone, or have left, off the lists of all boards: status, doctor, the page and the
metrics. Run it on any board that lists them. Boards that are off hear of it when they return.

It is refused (exit code 5) for a board that is on or holds a seat, and while no quorum answers; then none of
the named boards is forgotten. It changes no data and no secret, so it does not ask. A forgotten board that
comes back is listed again, and joins. For a board that was lost or stolen, use "agent expel".`,
		Example: `  agent forget pi-12
  agent forget pi-12 8f3a5c0e9b7d1f24     by name or ID`,
		GroupID: groupFleet,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 || slices.Contains(args, "") {
				return errors.New("needs the BOARD to forget, by name or ID")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			done, err := a.client().Forget(cmd.Context(), control.Forgetting{Boards: args})
			if err != nil {
				return err
			}
			return a.sayln(printableLines("Forgotten on all boards: " + strings.Join(done.Boards, ", ") +
				". A board that comes back is listed again."))
		},
	}
	cmd.Flags().BoolP("yes", "y", false, "accepted as by other orders; this one never asks")
	return cmd
}
