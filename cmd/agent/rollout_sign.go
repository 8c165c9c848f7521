package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/debfile"
	"muster/internal/regular"
	"muster/internal/rollout"
	"muster/internal/signed"
)

type signOptions struct {
	keyOptions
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

func (l fileList) Set(file string) error {
	*l.files = append(*l.files, file)
	*l.owners = append(*l.owners, fileOwner{l.flags.NArg(), l.files})
	return nil
}

func (a *app) rolloutSignVerb() *cobra.Command {
	var o signOptions
	var owners []fileOwner
	cmd := &cobra.Command{
		Use:   "sign",
		Short: "Sign an upgrade or a reboot of all boards",
		Long: `Writes a rollout file, which holds the order and its packages, to standard
output. The order is signed with the key from "agent owner new". Signing needs
no agent and no root. "agent rollout start" takes the file on any one board.

--new takes the new version's package for each architecture of the fleet. --from
takes the packages that the boards run now, for a rollback after a failure.`,
		Example: `  agent rollout sign --cluster lab --new NEW/*.deb --from OLD/*.deb > 1.4.rollout
  agent rollout sign --cluster lab --reboot > reboot.rollout`,
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, owner := range slices.Backward(owners) {
				*owner.files, args = append(*owner.files, args[owner.from:]...), args[:owner.from]
			}
			if len(args) > 0 {
				return exit.Usage(helpHint("rollout sign"), "%q follows neither --new nor --from", args[0])
			}
			if !cmd.Flags().Changed("serial") {
				o.serial = a.now().Unix()
			}
			return a.signOrder(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.cluster, "cluster", "", "the cluster's `NAME`, as in the profile")
	f.Var(fileList{&o.news, f, &owners}, "new", "the `PACKAGES` to install")
	f.Var(fileList{&o.olds, f, &owners}, "from", "the `PACKAGES` of the running versions")
	f.BoolVar(&o.reboot, "reboot", false, "order a reboot instead of an upgrade")
	f.Int64Var(&o.serial, "serial", 0, "a `NUMBER` above that of the last order (default: the Unix time)")
	o.add(cmd)
	return cmd
}

func (a *app) signOrder(ctx context.Context, o signOptions) error {
	switch {
	case o.cluster == "":
		return exit.Usage("give the value of the key cluster in the boards' profile", "--cluster NAME is missing")
	case o.reboot && len(o.news)+len(o.olds) > 0:
		return exit.Usage("sign two orders", "--reboot excludes --new and --from")
	case !o.reboot && len(o.news) == 0:
		return exit.Usage(helpHint("rollout sign"), "--new or --reboot is missing")
	case !o.reboot && len(o.olds) == 0:
		return exit.Usage("name the packages that the boards run now: they are the way back", "--from is missing")
	case output.IsTerminal(a.stdout):
		return exit.Usage(`end the command with "> FILE"`, "the order is not written to a terminal")
	}
	order, files, err := describeOrder(o)
	if err != nil {
		return err
	}
	key, err := a.ownerKey(ctx, o.keyOptions)
	if err != nil {
		return err
	}
	envelope, err := signed.Sign(order, key)
	if err != nil {
		return err
	}
	open := func(p signed.Package) (io.ReadCloser, error) { return regular.Open(files[p]) }
	if err := signed.WriteBundle(a.stdout, envelope, a.now(), open); err != nil {
		return fmt.Errorf("write the order: %w", err)
	}
	fmt.Fprintf(a.stderr, "signed for cluster %s with the serial number %d: %s\n", order.Cluster, order.Serial,
		orderText(order))
	return nil
}

// describeOrder returns the order, and the file of each package.
func describeOrder(o signOptions) (order signed.Order, files map[signed.Package]string, err error) {
	order, files = signed.Order{Kind: rollout.Package, Cluster: o.cluster, Serial: o.serial}, map[signed.Package]string{}
	if o.reboot {
		order.Kind = rollout.Reboot
	}
	for i, file := range slices.Concat(o.news, o.olds) {
		p, err := signed.Describe(file)
		if hint := debfile.Hint(err); hint.Cause() != "" {
			return order, nil, exit.New(exit.Refused, err, hint.String())
		} else if err != nil {
			return order, nil, exit.Usage("name packages of Muster, as `make deb` writes them", "%w", err)
		}
		if i == 0 {
			order.Version = p.Version
		}
		if i < len(o.news) && p.Version != order.Version {
			return order, nil, exit.Usage("an order installs one version", "--new names the versions %s and %s",
				order.Version, p.Version)
		}
		if files[p] == "" {
			order.Packages, files[p] = append(order.Packages, p), file
		}
	}
	isOld := func(p signed.Package) bool { return p.Version != order.Version }
	if !o.reboot && !slices.ContainsFunc(order.Packages, isOld) {
		return order, nil, exit.Usage("name the packages that the boards run now", "--new and --from are both version %s",
			order.Version)
	}
	if err := order.Check(); err != nil {
		return order, nil, exit.Usage(helpHint("rollout sign"), "%w", err)
	}
	return order, files, nil
}

// orderText describes an order in a few words.
func orderText(o signed.Order) string {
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
	return fmt.Sprintf("version %s for %s, from %s", o.Version, strings.Join(arches, ", "), strings.Join(olds, ", "))
}
