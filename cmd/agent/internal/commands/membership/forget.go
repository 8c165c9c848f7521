package membership

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
)

func (g *Group) forgetCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:        "forget BOARD…",
		Short:      "Stop listing boards that are permanently offline",
		SuggestFor: []string{"remove"},
		Long: `Removes boards that are offline or have left the fleet from status, doctor, the
dashboard and the metrics. You can send the command to any board that lists
them. That board passes the change on to the rest of the fleet.

The command does not change any data or the secret, so it does not ask for
confirmation. If a forgotten board comes back, it rejoins and is listed again.
To lock out a board that was lost or stolen, use "agent expel".

The command is refused (exit code 5) if a named board is online or is still an
etcd member, or if the cluster has no quorum. None of the named boards is
forgotten in that case.`,
		Example: `  agent forget pi-12
  agent forget pi-12 8f3a5c0e9b7d1f24     by name or ID`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 || slices.Contains(args, "") {
				return errors.New("specify the BOARD to forget, by name or ID")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			done, err := g.Client().Call(cmd.Context(), control.Forget, control.Forgetting{Boards: args})
			if err != nil {
				return err
			}
			return g.Println(output.Printable("Removed from the fleet's list of boards: " +
				strings.Join(done.Boards, ", ") +
				". If a board comes back online, it is listed again."))
		},
	}
	cmd.Flags().BoolP("yes", "y", false, "has no effect, because the command never asks")
	return cmd
}
