package change

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/ownerkey"
	"muster/internal/quote"
)

func (g *Group) ownerCommand() *cobra.Command {
	return cli.ParentCommand(&cobra.Command{
		Use:   "owner",
		Short: "Create the key that signs fleet-wide upgrades and reboots",
	}, g.ownerNewCommand())
}

func (g *Group) ownerNewCommand() *cobra.Command {
	var o ownerkey.NewOptions
	cmd := &cobra.Command{
		Use:   "new",
		Short: "Create a signing key, and print the line to add to the profile",
		Long: `Creates a key pair in minisign's format, and prints the owner_keys line for the
boards' profile. The public key is saved beside the private one, with the
extension .pub. Existing files are never overwritten.

Anyone who has the private key can become root on all boards, so run this on
your own computer. A key with a passphrase needs 1 GiB of memory whenever it is
created or used.`,
		Example: `  agent owner new
  agent owner new --key /media/stick/spare.key`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.Check(); err != nil {
				return err
			}
			return g.newOwnerKey(cmd.Context(), o)
		},
	}
	o.AddFlags(cmd.Flags())
	return cmd
}

func (g *Group) newOwnerKey(ctx context.Context, o ownerkey.NewOptions) error {
	pair, err := o.Generate(ctx, g.App)
	if err != nil {
		return err
	}
	if err := pair.Save(g.App); err != nil {
		return err
	}
	fmt.Fprintf(g.Stderr, "Your signing key is in %s. Do not copy it to the boards. Add the owner_keys line, which "+
		"holds only the public key, to the profile. Boards that have already joined must join again with that profile.\n",
		quote.Text(pair.Path))
	return g.Println(fmt.Sprintf("owner_keys: [%q]", pair.Public))
}
