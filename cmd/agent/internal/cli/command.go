package cli

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

// CommandName is a command's path without the program's name.
func CommandName(cmd *cobra.Command) string {
	return strings.TrimPrefix(strings.TrimPrefix(cmd.CommandPath(), "agent"), " ")
}

// ParentCommand completes a command that only holds others.
func ParentCommand(cmd *cobra.Command, commands ...*cobra.Command) *cobra.Command {
	cmd.Args, cmd.SuggestionsMinimumDistance = KnownCommand, 2
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	cmd.AddCommand(commands...)
	return cmd
}

// KnownCommand refuses words that are no command, and suggests the nearest ones.
func KnownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if err := NoSetting(args[0]); err != nil {
		return err
	}
	hint := HelpHint(CommandName(cmd))
	near := cmd.SuggestionsFor(args[0])
	for _, parent := range cmd.Commands() { // "agent set" for "agent profile set"
		for _, child := range parent.Commands() {
			if child.Name() == args[0] && child.IsAvailableCommand() {
				near = append(near, parent.Name()+" "+child.Name())
			}
		}
	}
	if len(near) > 0 {
		for i := range near {
			near[i] = fmt.Sprintf("%q", cmd.CommandPath()+" "+near[i])
		}
		hint = "did you mean " + strings.Join(near, " or ") + "? Otherwise, " + hint
	}
	return exit.Usage(hint, "unknown command %q", args[0])
}

// NoArgs refuses arguments behind a command that takes none.
func NoArgs(_ *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if err := NoSetting(args[0]); err != nil {
		return err
	}
	return fmt.Errorf("takes no argument, got %q", args[0])
}

var assignment = regexp.MustCompile(`^([\w.-]{1,40})=`)

// NoSetting refuses an argument of the form KEY=VALUE, which belongs to "profile set". The error leaves out the value,
// because it may hold a token.
func NoSetting(arg string) error {
	found := assignment.FindStringSubmatch(arg)
	if found == nil {
		return nil
	}
	return exit.Usage(problem.Hint(`to change a setting of the fleet, run "agent profile set KEY=VALUE"`),
		"unexpected argument %q", found[1]+"=...")
}

// WithUsage replaces cobra's "accepts 1 arg(s), received 0", which does not say what the argument is.
func WithUsage(count cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if count(cmd, args) != nil {
			return fmt.Errorf("got %s, but the usage is: %s", output.Count(len(args), "argument"), cmd.UseLine())
		}
		return nil
	}
}

// ListCommand completes a command that prints one answer of the agent, as JSON or by show.
func ListCommand[T any](a *App, cmd *cobra.Command, route control.Route[control.None, T],
	show func(T) error) *cobra.Command {
	var format string
	AddOutputFlag(cmd, &format)
	cmd.Args = NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		answer, err := a.Client().Ask(cmd.Context(), route)
		if err != nil {
			return err
		}
		if format == "json" {
			return output.WriteJSON(a.Stdout, answer)
		}
		return show(answer)
	}
	return cmd
}

// HelpHint names the help text of a command; "" is the program itself.
func HelpHint(what string) string {
	if what == "" {
		return `run "agent --help" for a list of commands`
	}
	return fmt.Sprintf(`run "agent %s --help" for its usage`, what)
}
