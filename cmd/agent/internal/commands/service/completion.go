package service

import (
	"fmt"

	"github.com/spf13/cobra"
)

// secondName is a link to the program. Help and hints say "agent" under either name; only completions depend on it.
const secondName = "muster"

func (g *Group) completionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "completion bash|zsh|fish",
		Short: "Print a shell completion script",
		Long: `Prints a completion script for your shell. This program is also installed as
muster. Run "muster completion" to get the script for that name.`,
		Example: `  source <(agent completion bash)
  agent completion fish | source`,
		ValidArgs: []string{"bash", "zsh", "fish"},
		Args: func(cmd *cobra.Command, args []string) error {
			if err := cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs)(cmd, args); err != nil {
				return fmt.Errorf("specify one shell: bash, zsh or fish")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			root := cmd.Root()
			if g.CalledAs == secondName {
				defer func(use string) { root.Use = use }(root.Use)
				root.Use = secondName
			}
			switch args[0] {
			case "bash":
				return root.GenBashCompletionV2(g.Stdout, true)
			case "zsh":
				return root.GenZshCompletion(g.Stdout)
			default:
				return root.GenFishCompletion(g.Stdout, true)
			}
		},
	}
}
