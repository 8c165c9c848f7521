package change

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"aead.dev/minisign"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/ownerkey"
	"muster/cmd/agent/internal/provision"
	"muster/internal/regular"
	"muster/internal/rollout"
	"muster/internal/signed"
)

type signOptions struct {
	key        ownerkey.Options
	cluster    string
	serial     int64
	reboot     bool
	news, olds []string
}

// fileList is a flag that also takes the arguments that follow it, as a shell's glob leaves them.
type fileList struct {
	files  *[]string
	flags  *pflag.FlagSet
	owners *[]fileOwner // shared by the lists of one command
}

// fileOwner says that the arguments from an index on belong to a list.
type fileOwner struct {
	from  int
	files *[]string
}

func (l fileList) String() string { return "" }
func (l fileList) Type() string   { return "files" }

// Files lets package program check each file for "-".
func (l fileList) Files() []string { return *l.files }

func (l fileList) Set(file string) error {
	*l.files = append(*l.files, file)
	*l.owners = append(*l.owners, fileOwner{l.flags.NArg(), l.files})
	return nil
}

func (g *Group) rolloutSignCommand() *cobra.Command {
	var o signOptions
	var owners []fileOwner
	cmd := &cobra.Command{
		Use:   "sign",
		Short: "Sign an upgrade or a reboot now, to start it later",
		Long: `Writes a rollout file to standard output. It holds an upgrade with its packages,
or a reboot, signed with your key from "agent init". Use this if the key is
on a computer that cannot reach the fleet, and then pass the file to
"agent rollout start". Otherwise "agent upgrade NEW.deb --all" and
"agent reboot --all" do both steps at once.

--new takes the new version's package for each architecture in the fleet. --from
takes the packages that the boards run now, which a rollback needs.`,
		Example: `  (set -C; agent rollout sign --cluster lab \
    --new NEW/*.deb --from OLD/*.deb > 1.4.rollout)
  (set -C; agent rollout sign --cluster lab --reboot > reboot.rollout)`,
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, owner := range slices.Backward(owners) {
				*owner.files, args = append(*owner.files, args[owner.from:]...), args[:owner.from]
			}
			if len(args) > 0 {
				return exit.Usage(cli.HelpHint("rollout sign"),
					"unexpected argument %q: packages must follow --new or --from", args[0])
			}
			if !cmd.Flags().Changed("serial") {
				o.serial = g.Now().Unix()
			}
			return g.signRollout(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.cluster, "cluster", "", "the cluster's `NAME`, as in the profile")
	f.Var(fileList{&o.news, f, &owners}, "new", "the `PACKAGES` to install")
	f.Var(fileList{&o.olds, f, &owners}, "from", "the `PACKAGES` of the running versions")
	f.BoolVar(&o.reboot, "reboot", false, "sign a reboot instead of an upgrade")
	f.Int64Var(&o.serial, "serial", 0,
		"a serial `NUMBER` higher than that of the last rollout (default: the Unix time)")
	o.key.AddFlags(f)
	return cmd
}

func (g *Group) signRollout(ctx context.Context, o signOptions) error {
	switch {
	case o.cluster == "":
		return exit.Usage(`use the value of "cluster:" in the boards' profile`, "--cluster NAME is missing")
	case o.reboot && len(o.news)+len(o.olds) > 0:
		return exit.Usage("sign the upgrade and the reboot separately", "--reboot cannot be used with --new or --from")
	case !o.reboot && len(o.news) == 0:
		return exit.Usage(cli.HelpHint("rollout sign"), "--new or --reboot is missing")
	case !o.reboot && len(o.olds) == 0:
		return exit.Usage("add --from with the packages that the boards run now, which a rollback needs",
			"--from is missing")
	case output.IsTerminal(g.Stdout):
		return exit.Usage(`end the command with "> FILE"`,
			"a rollout file is binary, so it cannot be written to a terminal")
	}
	request, files, err := describeRollout(o)
	if err != nil {
		return err
	}
	key, err := o.key.Read(ctx, g.App)
	if err != nil {
		return err
	}
	if _, err := g.writeSigned(g.Stdout, request, files, key); err != nil {
		return err
	}
	fmt.Fprintf(g.Stderr, "Signed for cluster %s with serial number %d: %s\n", request.Cluster, request.Serial,
		rolloutSummary(request))
	return nil
}

// writeSigned signs a request, writes its rollout file, and keeps its packages for the next upgrade.
func (g *Group) writeSigned(w io.Writer, request signed.Request, files map[signed.Package]string,
	key minisign.PrivateKey) (signed.Envelope, error) {
	envelope, err := signed.Sign(request, key)
	if err != nil {
		return envelope, err
	}
	open := func(p signed.Package) (io.ReadCloser, error) { return regular.Open(files[p]) }
	if err := signed.WriteBundle(w, envelope, g.Now(), open); err != nil {
		return envelope, fmt.Errorf("cannot write the rollout file: %w", err)
	}
	if store := provision.KeptPackages(g.App, request.Cluster); store != "" {
		for p, file := range files {
			err = cmp.Or(err, store.Add(p, file))
		}
	}
	if err != nil {
		fmt.Fprintf(g.Stderr, "agent: warning: could not keep a copy of the packages. This rollout is not affected, "+
			"but the next upgrade needs --from with the package that the boards run then: %s\n",
			output.OneLine(err.Error()))
	}
	return envelope, nil
}

func describePackage(file string) (signed.Package, error) {
	p, err := provision.DescribePackage(file)
	return p.Package, err
}

func errTwoVersions(one, other string) error {
	return exit.Usage("give the packages of only one new version",
		"the new packages have different versions, %s and %s",
		one, other)
}

func errSameVersion(version string) error {
	return exit.Usage("give a package of a different version to install. --from takes the packages that the boards run now",
		"the new package and --from are both version %s", version)
}

// describeRollout returns the request to sign, and the file of each package.
func describeRollout(o signOptions) (request signed.Request, files map[signed.Package]string, err error) {
	request, files = signed.Request{Kind: rollout.Package, Cluster: o.cluster, Serial: o.serial},
		map[signed.Package]string{}
	if o.reboot {
		request.Kind = rollout.Reboot
	}
	for i, file := range slices.Concat(o.news, o.olds) {
		p, err := describePackage(file)
		if err != nil {
			return request, nil, err
		}
		if i == 0 {
			request.Version = p.Version
		}
		if i < len(o.news) && p.Version != request.Version {
			return request, nil, errTwoVersions(request.Version, p.Version)
		}
		if files[p] == "" {
			request.Packages, files[p] = append(request.Packages, p), file
		}
	}
	isOld := func(p signed.Package) bool { return p.Version != request.Version }
	if !o.reboot && !slices.ContainsFunc(request.Packages, isOld) {
		return request, nil, errSameVersion(request.Version)
	}
	if err := request.Check(); err != nil {
		return request, nil, exit.Usage(cli.HelpHint("rollout sign"), "%w", err)
	}
	return request, files, nil
}

// rolloutSummary describes a signed request in a few words.
func rolloutSummary(o signed.Request) string {
	if o.Kind == rollout.Reboot {
		return "a reboot of all boards"
	}
	var arches, olds []string
	for _, p := range o.Packages {
		if p.Version == o.Version {
			arches = append(arches, p.Arch)
		} else if !slices.Contains(olds, p.Version) {
			olds = append(olds, p.Version)
		}
	}
	return fmt.Sprintf("an upgrade to %s (%s) from %s", o.Version, strings.Join(arches, ", "), strings.Join(olds, ", "))
}
