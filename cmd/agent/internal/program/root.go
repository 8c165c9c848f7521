package program

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// These settings of cobra apply to the whole process. The etcdctl library has turned prefix matching on by now, but
// "agent st" must not work until a later release adds a command that makes it ambiguous. The commands stand in the order
// in which an owner needs them.
func init() {
	cobra.EnablePrefixMatching = false
	cobra.EnableCommandSorting = false
}

func (p *Program) Root() *cobra.Command {
	var showVersion bool
	root := &cobra.Command{
		Use:   "agent",
		Short: "Run one self-healing etcd cluster on a fleet of boards",
		Long: `Muster turns all boards that have the same profile into one etcd cluster, and
repairs that cluster when boards fail. Create a profile once, and give it to
every board. Then manage the fleet from your laptop, or from any board.

A laptop finds the fleet through the profile in --profile, $MUSTER_PROFILE or
~/.config/muster/profile.yaml, in that order.

A voter is a voting member of etcd. A learner is a member that is still catching
up. A standby does not run etcd, and replaces a voter that fails.`,
		Example: `  agent init --boards 3       once for a new fleet
  agent card                  for each flashed SD card
  agent install pi1 pi2 pi3   or for boards that already run
  agent status --watch
  agent page --serve
  agent upgrade NEW.deb --all`,
		Args: cli.KnownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if showVersion {
				return p.PrintVersions()
			}
			return cmd.Help()
		},
		PersistentPreRunE: func(cmd *cobra.Command, args []string) error {
			if err := p.applyEnvironment(cmd.Root().PersistentFlags()); err != nil {
				return err
			}
			if cli.CommandName(cmd) == "etcdctl" {
				var err error
				if args, err = p.Laptop.TakeFlags(args); err != nil {
					return err
				}
			}
			if err := p.checkDashes(cmd, args); err != nil {
				return err
			}
			p.started = true
			return p.chooseFleet(cmd, args)
		},
		SilenceErrors: true,
		SilenceUsage:  true,
		// Flags before the command are parsed as flags of the program, so that
		// they also reach etcdctl, whose own flags are not ours to parse.
		TraverseChildren:           true,
		SuggestionsMinimumDistance: 2,
	}
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetOut(p.Stdout)
	root.SetErr(p.Stderr)
	root.SetIn(p.Stdin)
	root.SetUsageTemplate(usageTemplate)
	root.SetHelpFunc(withPlainHelpFlag(root.HelpFunc()))
	root.SetFlagErrorFunc(flagError)
	p.addGlobalFlags(root.PersistentFlags())
	root.Flags().BoolVar(&showVersion, "version", false, `the same as "agent version"`)
	help := p.helpCommand()
	for _, group := range p.Groups {
		root.AddGroup(&cobra.Group{ID: group.ID, Title: group.Title})
		for _, cmd := range group.Commands() {
			cmd.GroupID = group.ID
			root.AddCommand(cmd)
		}
		help.GroupID = group.ID // it belongs to the last group
	}
	root.SetHelpCommand(help)
	p.addLaptopFlags(root)
	acceptSpellings(root)
	return root
}

func (p *Program) addGlobalFlags(flags *pflag.FlagSet) {
	g := &p.Global
	flags.StringVar(&g.StateDir, "state-dir", cli.DefaultStateDir, "directory for this board's identity and data")
	flags.StringVar(&g.ConfigDir, "config-dir", cli.DefaultConfigDir, "directory of profile.yaml")
	flags.StringVar(&g.RunDir, "run-dir", cli.DefaultRunDir, "directory of the control socket")
	g.LogLevel, g.LogFormat = "info", "auto"
	flags.Var(cli.OneOf(&g.LogLevel, "trace", "debug", "info", "warn", "error"), "log-level",
		"trace, debug, info, warn or error")
	flags.Var(cli.OneOf(&g.LogFormat, "auto", "json", "console"), "log-format", "auto, json or console")
}

// applyEnvironment gives every global flag that was not on the command line
// the value of its MUSTER_ variable, if that is set.
func (p *Program) applyEnvironment(flags *pflag.FlagSet) error {
	var err error
	flags.VisitAll(func(f *pflag.Flag) {
		if err == nil {
			err = p.FromEnvironment(f)
		}
		if f.Value.Type() == "string" && f.Value.String() == "" && err == nil {
			err = exit.Usage(cli.HelpHint(""), "--%s is empty", f.Name)
		}
	})
	return err
}

// helpCommand is "agent help COMMAND". The one that cobra brings calls an unknown command
// a success.
func (p *Program) helpCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "help [COMMAND]",
		Short: "Show the help for a command",
		RunE: func(cmd *cobra.Command, args []string) error {
			command, rest, err := cmd.Root().Find(args)
			if err != nil {
				return err
			}
			if len(rest) > 0 {
				return cli.KnownCommand(command, rest)
			}
			command.InitDefaultHelpFlag()
			return command.Help()
		},
	}
}

// withPlainHelpFlag keeps pflag from listing "--help[=true|false]". It does that for its own type of switch, which
// acceptSpellings has replaced in all flags but this one: cobra adds it later.
func withPlainHelpFlag(help func(*cobra.Command, []string)) func(*cobra.Command, []string) {
	return func(cmd *cobra.Command, args []string) {
		if f := cmd.Flags().Lookup("help"); f != nil {
			f.Value = &spelledFlag{f.Value, cleanSpelling(f)}
		}
		help(cmd, args)
	}
}

func flagError(cmd *cobra.Command, err error) error {
	command := cli.CommandName(cmd)
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) && !slices.Contains(problem.PortableVerbs, command) &&
		slices.Contains([]string{"profile", "board", "via"}, unknown.GetSpecifiedName()) {
		return errNotRemote(command)
	}
	return exit.Usage(cli.HelpHint(command), "%w", err)
}

const usageTemplate = `Usage:
  {{if .HasAvailableSubCommands}}{{.CommandPath}} COMMAND [flags]{{else}}{{.UseLine}}{{end}}{{if .HasExample}}

Examples:
{{.Example}}{{end}}{{if .HasAvailableSubCommands}}{{$cmds := .Commands}}{{range $group := .Groups}}

{{.Title}}{{range $cmds}}{{if (and (eq .GroupID $group.ID) .IsAvailableCommand)}}
  {{rpad .Name .NamePadding}} {{.Short}}{{end}}{{end}}{{end}}{{if not .Groups}}

Commands:{{range $cmds}}{{if .IsAvailableCommand}}
  {{rpad .Name .NamePadding}} {{.Short}}{{end}}{{end}}{{end}}{{end}}{{if .HasAvailableLocalFlags}}

Flags:
{{.LocalFlags.FlagUsagesWrapped 80 | trimTrailingWhitespaces}}{{end}}{{if not .HasParent}}

The directory and log flags work with every command. You can also set them in
the environment: --run-dir is MUSTER_RUN_DIR, for example.
Use - in place of a FILE for standard input or output.

Exit codes: 0 done, 1 failed, 2 wrong usage or bad profile, 3 no agent responds,
4 timed out, 5 refused.

Run "agent COMMAND --help" for more about a command.{{end}}
`
