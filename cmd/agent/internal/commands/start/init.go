package start

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/ownerkey"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/provision"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/durable"
	"muster/internal/quote"
	"muster/profiles"
)

type initOptions struct {
	profile     profiles.NewOptions
	key         ownerkey.NewOptions
	out         cli.OptionalFlag
	application string
}

func (g *Group) initCommand() *cobra.Command {
	var o initOptions
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Create the profile and the signing key of a new fleet",
		Long: `Creates the profile of a new fleet, which holds its settings and its secret, and
the signing key that lets you upgrade and reboot the boards from this computer.
The other commands find both files by themselves. A signing key that you already
have is used again, and no file is ever overwritten.

Keep a copy of each file that the command names. Besides those two, that is the
file beside the profile which records --application. Without it, the boards of a
rebuilt fleet would not set the application up.

A cluster cannot be renamed, so the command refuses a name that a fleet on this
network already has. Boards that still have their image's default host name are
named after the cluster, such as lab-3fa9c1. Use --hostname "" to prevent that.

Continue with "agent card" for SD cards, or with "agent install" for boards that
already run.`,
		Example: `  agent init --boards 3
  agent init --boards 4 --cluster pg --application postgresql --out ~/pg.yaml`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return g.initFleet(cmd.Context(), cmd.Flags(), o) },
	}
	f := cmd.Flags()
	profilefile.AddNewFlags(f, &o.profile)
	o.key.AddFlags(f)
	f.Var(&o.out, "out", "write the profile to `FILE` (default: $MUSTER_PROFILE, then ~/.config/muster/profile.yaml)")
	f.StringVar(&o.application, "application", "",
		"prepare the fleet for the application `NAME`, postgresql or k3s, which new boards then set up")
	return cmd
}

// initFleet makes all checks, and asks for the passphrase, before it writes anything.
func (g *Group) initFleet(ctx context.Context, flags *pflag.FlagSet, o initOptions) error {
	if err := o.complete(flags); err != nil {
		return err
	}
	draft, _, err := o.newProfile(flags)
	if err != nil {
		return err
	}
	path, err := g.newProfilePath(o)
	if err != nil {
		return err
	}
	if err := g.refuseTakenName(ctx, draft); err != nil {
		return err
	}
	var pair ownerkey.Pair
	public, err := o.key.ExistingPublic(ctx, g.App)
	isNewKey := errors.Is(err, ownerkey.ErrNone)
	if isNewKey {
		pair, err = o.key.Generate(ctx, g.App)
		public = pair.Public
	}
	if err != nil {
		return err
	}
	o.profile.OwnerKeys = []string{public.String()}
	p, text, err := o.newProfile(flags)
	if err != nil {
		return err
	}

	// The profile comes last. After an interruption, the command can then be repeated, and it reuses the key.
	give := sudo.ForCaller(g.App, path, profilefile.NewFleetPath(path), provision.ApplicationPath(path))
	if err := durable.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return cannotWrite(path, err)
	}
	if isNewKey {
		if err := pair.Save(g.App); err != nil {
			return cannotWrite(pair.Path, err)
		}
	}
	if err := saveNewProfile(path, p, text, o.application); err != nil {
		return cannotWrite(path, err)
	}
	give()
	return g.Println(output.Printable(g.initSummary(o, path, p, isNewKey)))
}

// complete checks the flags, and fills in what follows from them.
func (o *initOptions) complete(flags *pflag.FlagSet) error {
	if err := o.key.Check(); err != nil {
		return err
	}
	if !flags.Changed("hostname") {
		o.profile.Hostname = hostnamePattern(o.profile.Cluster)
	}
	if !flags.Changed("application") {
		return nil
	}
	o.application = strings.ToLower(o.application)
	return provision.AddApplicationSettings(&o.profile, o.application)
}

// hostnamePattern names the boards after their cluster, unless that would not give valid host names.
func hostnamePattern(cluster string) string {
	pattern := strings.ToLower(cluster) + "-{id}"
	if _, err := profiles.ExpandHostname(pattern, strings.Repeat("0", 16)); err != nil {
		return "board-{id}"
	}
	return pattern
}

func (o initOptions) newProfile(flags *pflag.FlagSet) (*profiles.Profile, []byte, error) {
	text, err := profilefile.New("init", flags, o.profile)
	if err != nil {
		return nil, nil, err
	}
	p, err := profiles.Parse("the new profile", text)
	return p, text, err
}

// defaultProfilePath returns the profile that this computer's other commands use, or "".
func (g *Group) defaultProfilePath() string {
	return cmp.Or(profilefile.NamedByEnvironment(g.App), profilefile.Saved(g.App))
}

// newProfilePath returns where the profile goes, and refuses a place that is taken.
func (g *Group) newProfilePath(o initOptions) (string, error) {
	path := cmp.Or(o.out.Text, g.defaultProfilePath())
	if path == "" {
		return "", exit.Usage("name the profile's file with --out", "cannot determine the default path of the profile, "+
			"because HOME is not set")
	}
	key, err := o.key.Path(g.App)
	if err != nil {
		return "", err
	}
	if samePath(path, key) || samePath(path, ownerkey.PublicPath(key)) {
		return "", exit.Usage("name another file with --out", "%s is the file of the signing key", quote.Text(path))
	}
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !strings.HasSuffix(path, "/"):
		return path, nil
	case errors.Is(err, fs.ErrNotExist), err == nil && info.IsDir():
		return "", exit.Usage("name a file in it with --out", "%s is a directory", quote.Text(path))
	case err != nil:
		return "", cannotWrite(path, err)
	}
	existing, err := profiles.Load(path)
	if err != nil {
		return "", exit.New(exit.Refused, fmt.Errorf("%s exists, and is not overwritten", quote.Text(path)),
			"name another file with --out")
	}
	return "", exit.New(exit.Refused, fmt.Errorf("%s is already the profile of cluster %s, and is not overwritten",
		quote.Text(path), existing.Cluster), `to add boards to that fleet, continue with "agent card" or "agent install". `+
		"For a second fleet, add --cluster NAME and --out FILE")
}

func samePath(a, b string) bool {
	a, errA := filepath.Abs(a)
	b, errB := filepath.Abs(b)
	return errA == nil && errB == nil && a == b
}

// refuseTakenName refuses a cluster name that a fleet on the network has, and looks for a free one to suggest.
func (g *Group) refuseTakenName(ctx context.Context, p *profiles.Profile) error {
	if !g.NameTaken(ctx, p) {
		return ctx.Err()
	}
	suggestion := "NAME"
	other := *p
	for n := 2; n < 10; n++ {
		other.Cluster = fmt.Sprintf("%.62s%d", p.Cluster, n)
		if !g.NameTaken(ctx, &other) {
			suggestion = other.Cluster
			break
		}
	}
	return exit.New(exit.Refused, fmt.Errorf("a fleet on this network already has the cluster name %s, and a cluster "+
		"can never be renamed", p.Cluster), "for a new fleet, choose another name, such as --cluster "+suggestion+
		". To add boards to the existing fleet, use a copy of its profile instead of creating one")
}

func saveNewProfile(path string, p *profiles.Profile, text []byte, application string) error {
	if err := provision.RecordApplication(path, p.Cluster, application); err != nil {
		return err
	}
	if err := profilefile.RecordNewFleet(path, p); err != nil {
		return err
	}
	return durable.Create(path, 0o600, durable.Bytes(text))
}

// cannotWrite has its own hint, because the usual one for a missing permission would suggest sudo.
func cannotWrite(path string, err error) error {
	return exit.New(exit.Failed, fmt.Errorf("cannot create %s: %w", quote.Text(path), err),
		"choose a place that you can write to with --out or --key, and run the command again")
}

func (g *Group) initSummary(o initOptions, path string, p *profiles.Profile, isNewKey bool) string {
	key, _ := o.key.Path(g.App) // newProfilePath has checked it
	keyLine := "Created the signing key " + quote.Text(key)
	if _, err := os.Stat(key); err != nil {
		keyLine = fmt.Sprintf("Using your public key %s. Upgrades need its private key, which is not in %s",
			quote.Text(ownerkey.PublicPath(key)), quote.Text(key))
	} else if !isNewKey {
		keyLine = "Using your existing signing key " + quote.Text(key)
	}
	lines := []string{
		fmt.Sprintf("Created the profile %s (cluster %s, %s, %s)", quote.Text(path), p.Cluster,
			output.Count(p.Boards, "board"), output.Count(p.Voters, "voter")),
		keyLine,
	}
	files := "both files"
	if o.application != "" {
		files = "all three files"
		lines = append(lines, fmt.Sprintf("Created %s, which makes new boards set up %s",
			quote.Text(provision.ApplicationPath(path)), o.application))
	}
	lines = append(lines, "Keep a private copy of "+files+" somewhere else. They give full access to the fleet.", "")
	if !samePath(path, g.defaultProfilePath()) {
		absolute, _ := filepath.Abs(path) // the file has just been written there
		lines = append(lines, "This is not your default profile, so select it in each new terminal:",
			"  export "+profilefile.Variable+"="+quote.Text(quote.Shell(absolute)))
	}
	lines = append(lines, "Next, flash an SD card, insert it again, and run this once for each card:", "  agent card",
		"Or, for boards that already run and accept your ssh login:", "  agent install HOST...")
	return strings.Join(lines, "\n")
}
