package change

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/durable"
	"muster/internal/quote"
	"muster/profiles"
)

func (g *Group) profileCommand() *cobra.Command {
	return cli.ParentCommand(&cobra.Command{
		Use:   "profile",
		Short: "Create, check, show and change a fleet's profile",
	}, g.profileNewCommand(), g.profileCheckCommand(), g.profileShowCommand(), g.profileSetCommand(),
		g.profileApplyCommand(), g.profileBackCommand())
}

func (g *Group) profileNewCommand() *cobra.Command {
	o := profiles.NewOptions{}
	cmd := &cobra.Command{
		Use:   "new",
		Short: "Print a commented profile with a new secret",
		Long: `Prints a commented profile with a new secret, for scripts and for your own
provisioning. To set up a fleet from this computer, use "agent init" instead.

Anyone who can read the profile can join the fleet, so the example uses umask to
keep the file private. "set -C" keeps the shell from overwriting a profile.`,
		Example: "  (umask 077; set -C; agent profile new --cluster barn --voters 5 > barn.yaml)",
		Args:    cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			text, err := profilefile.New("profile new", cmd.Flags(), o)
			if err != nil {
				return err
			}
			_, err = g.Stdout.Write(text)
			return err
		},
	}
	profilefile.AddNewFlags(cmd.Flags(), &o)
	return cmd
}

func (g *Group) profileCheckCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "check FILE",
		Short: "Validate a profile, and list all its errors",
		Long: `Lists every error in FILE, and exits with code 2 if there are any. A setting
that cannot work is an error, such as a seed with etcd's port. A setting that
works only in an unusual setup gets a warning.`,
		Args: oneFile,
		RunE: func(cmd *cobra.Command, args []string) error {
			p, err := profilefile.FromArgument(cmd.Context(), g.App, args[0])
			if err == nil {
				err = g.refuseFlaws(args[0])
			}
			if problems, ok := errors.AsType[profiles.Problems](err); ok {
				// The lines are all there is to say.
				f := exit.Silent(exit.BadUsage)
				f.Lines = exit.Of(problems).Lines
				if newer := profilefile.NewerKeyHint(problems, g.Version); newer != "" {
					f.Lines = append(f.Lines, "  hint: "+newer)
				}
				return f
			}
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(g.Stdout, "%s: ok: cluster %s, %s, %s, bootstrap mode %s, fingerprint %s\n",
				quote.Text(cli.FileName(args[0])), p.Cluster,
				output.Count(p.Boards, "board"), output.Count(p.Voters, "voter"), p.Founding, p.Fleet().Fingerprint)
			return err
		},
	}
}

// noSettings refuses KEY=VALUE in place of a file, unless there may be a file of that name.
func noSettings(args []string) error {
	for _, arg := range args {
		if _, err := os.Lstat(arg); err == nil || errors.Is(err, fs.ErrPermission) {
			continue
		}
		if err := cli.NoSetting(arg); err != nil {
			return err
		}
	}
	return nil
}

func oneFile(_ *cobra.Command, args []string) error {
	if err := noSettings(args); err != nil {
		return err
	}
	if len(args) != 1 {
		return fmt.Errorf("takes one FILE, got %d arguments", len(args))
	}
	return nil
}

func (g *Group) profileShowCommand() *cobra.Command {
	var joinOnly, full bool
	var out string
	cmd := &cobra.Command{
		Use:   "show [FILE]",
		Short: "Show the effective profile, with the secret masked",
		Long: `Shows a board's profile, or FILE, with all defaults filled in and the secret
masked. A comment marks each value that differs between the board's own file and
the settings that were rolled out.

--join-only prints a profile for boards that you add by hand, without
"agent card" or "agent install". Those boards never create a cluster of their
own. --full prints the complete profile, to store with a snapshot. It always
lets new boards create a cluster. On a laptop, both take the keys that a rollout
cannot change, such as owner_keys, from your own profile, and warn if the board
has other values.

The output of --join-only and --full includes the fleet's current secret, so by
default it is printed only to a terminal. Use --out FILE to write a new file
that only you can read, or --out - to write to a pipe.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return fmt.Errorf("takes at most one FILE, got %d", len(args))
			}
			return noSettings(args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if out != "" && !joinOnly && !full {
				return exit.Usage(cli.HelpHint("profile show"), "--out needs --join-only or --full")
			}
			p, origins, err := g.profileToShow(cmd.Context(), args)
			if err != nil {
				return err
			}
			if !joinOnly && !full {
				_, err = io.WriteString(g.Stdout, p.Annotated(origins))
				return err
			}
			if len(args) == 0 {
				if p, err = profilefile.ForNewBoards(g.App, p); err != nil {
					return err
				}
			}
			if p, err = profilefile.WithSecretInUse(cmd.Context(), g.App, p); err != nil {
				return err
			}
			if joinOnly {
				return g.showWithSecret(p.JoinOnly(), out)
			}
			return g.showWithSecret(p.ForBackup(), out)
		},
	}
	cmd.Flags().BoolVar(&joinOnly, "join-only", false,
		"print a profile for boards that you add later, including the secret")
	cmd.Flags().BoolVar(&full, "full", false, "print the complete profile, including the current secret")
	cmd.Flags().StringVar(&out, "out", "", "with --join-only or --full: write to this new `FILE`, mode 0600")
	return cmd
}

func (g *Group) profileToShow(ctx context.Context, args []string) (*profiles.Profile, map[string]string, error) {
	if len(args) == 1 {
		p, err := profilefile.FromArgument(ctx, g.App, args[0])
		return p, nil, err
	}
	p, origins, err := profilefile.BoardProfile(ctx, g.App)
	if errors.Is(err, fs.ErrNotExist) {
		// An agent with directories of its own, of which only --run-dir was given. "join" would set up a second one.
		if s, asked := g.Client().Status(ctx); asked == nil && s.Fleet != nil {
			return nil, nil, exit.New(exit.Failed,
				fmt.Errorf("the agent with the run directory %s uses a different config directory: %w",
					quote.Text(g.Global.RunDir), err),
				"add the --config-dir and --state-dir that this agent runs with")
		}
		return nil, nil, exit.New(exit.Failed, fmt.Errorf("this board has no profile: %w", err),
			`install one with "agent join --profile FILE", or view a file with "agent profile show FILE"`)
	}
	return p, origins, err
}

// showWithSecret hands out the secret: to a terminal, which somebody looks at,
// or into a new file of the owner's. A pipe or a redirection ends up anywhere,
// so it takes --out -.
func (g *Group) showWithSecret(p *profiles.Profile, out string) error {
	text := p.Portable()
	if out == "" || out == cli.StandardStream {
		if out == "" && !output.IsTerminal(g.Stdout) {
			return exit.Usage("add --out FILE to write a file that only you can read, or --out - to write to a pipe",
				"refusing to print the profile's secret, because standard output is not a terminal")
		}
		_, err := g.Stdout.Write(text)
		return err
	}
	give := sudo.ForCaller(g.App, out)
	if err := durable.Create(out, 0o600, durable.Bytes(text)); err != nil {
		if errors.Is(err, fs.ErrExist) {
			return exit.New(exit.Failed, err, "existing files are never overwritten. Choose another name, or remove "+
				"that file")
		}
		return err
	}
	give()
	_, err := fmt.Fprintf(g.Stdout, "Wrote %s (mode 0600). It contains the secret of cluster %s.\n", quote.Text(out),
		p.Cluster)
	return err
}

// refuseFlaws returns the flaws that are certain as profiles.Problems, and warns of the others.
func (g *Group) refuseFlaws(path string) error {
	var certain profiles.Problems
	for _, f := range profilefile.FlawsOfArgument(g.App, path, true) {
		if f.Certain {
			certain = append(certain, f.Problem)
		} else {
			profilefile.WarnOfFlaws(g.App, []profiles.Flaw{f})
		}
	}
	if len(certain) > 0 {
		return certain
	}
	return nil
}
