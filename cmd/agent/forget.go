package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
)

func (a *app) forgetVerb() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "forget BOARD…",
		Short: "Stop listing boards that are gone for good",
		Long: `Removes boards that are gone or have left from status, doctor, the web page and
the metrics, on all boards. Run the command on any board that lists them. Boards
that are off are updated when they return.

Refused (exit code 5) for a board that is running or is still an etcd member,
and while the cluster has no quorum; then none of the named boards is forgotten.
The command changes no data and no secret, so it asks for no confirmation. A
forgotten board that comes back is listed again, and joins. For a board that was
lost or stolen, use "agent expel".`,
		Example: `  agent forget pi-12
  agent forget pi-12 8f3a5c0e9b7d1f24     by name or ID`,
		GroupID: groupMembers,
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
			return a.sayln(output.Printable("Forgotten on all boards: " + strings.Join(done.Boards, ", ") +
				". A board that comes back is listed again."))
		},
	}
	cmd.Flags().BoolP("yes", "y", false, "accepted for scripts; the command asks nothing")
	return cmd
}
