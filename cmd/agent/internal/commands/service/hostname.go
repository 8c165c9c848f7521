package service

import (
	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/internal/quote"
	"muster/profiles"
)

func (g *Group) hostnameCommand() *cobra.Command {
	var fromProfile bool
	cmd := &cobra.Command{
		Use:   "hostname {NAME | --from-profile}",
		Short: "Set this board's host name",
		Long: `Sets the host name, lists it in /etc/hosts, keeps cloud-init from restoring the
old one, and restarts Avahi. {id} in NAME stands for the first six digits of the
board ID. NAME overrides the profile's hostname on this board.`,
		Example: "  sudo agent hostname shelf-left",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 || fromProfile == (len(args) == 1) {
				return exit.Usage(cli.HelpHint("hostname"), "give either one NAME or --from-profile")
			}
			chosen, typed := "", "--from-profile"
			if !fromProfile {
				chosen, typed = args[0], quote.Shell(args[0])
				if _, err := profiles.ExpandHostname(chosen, "000000"); err != nil {
					return exit.Usage(cli.HelpHint("hostname"), "NAME %w", err)
				}
			}
			if !g.Service.IsRoot() {
				return exit.Fail("only root can set the host name", "sudo agent hostname "+typed)
			}
			return host.SetHostname(cmd.Context(), g.App, g.Service, chosen)
		},
	}
	cmd.Flags().BoolVar(&fromProfile, "from-profile", false, "apply the profile's hostname as at boot, without "+
		"replacing a name that you chose")
	return cmd
}
