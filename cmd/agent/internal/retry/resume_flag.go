package retry

import (
	"slices"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

func AddResumeFlag(cmd *cobra.Command, operation *string) {
	cmd.Flags().StringVar(operation, "resume", "", "finish the interrupted operation with this `ID`, which \"agent "+
		`status" shows`)
}

// CheckResume refuses arguments and flags that choose keys, because the original request has chosen them.
func CheckResume(cmd *cobra.Command, args []string, operation string, choosing ...string) error {
	switch {
	case operation == "":
		return exit.Usage(problem.Hint(`run "agent status" to see the ID of the interrupted operation`),
			"--resume is empty")
	case len(args) > 0 || slices.ContainsFunc(choosing, cmd.Flags().Changed):
		return exit.Usage("remove the arguments and flags that select keys",
			"--resume cannot change which keys the interrupted operation applies to")
	}
	return nil
}
