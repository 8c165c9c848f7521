package start

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/provision"
	"muster/cmd/agent/internal/sshinstall"
)

func (g *Group) installCommand() *cobra.Command {
	var o sshinstall.Options
	cmd := &cobra.Command{
		Use:   "install HOST...",
		Short: "Install Muster on running boards over ssh, and join them to the fleet",
		Long: `Installs the package on each HOST, joins it to the fleet, and waits until all of
them have a role in a cluster that has quorum. It checks every host first, and
changes none if a check fails. It refuses a host on which another program
listens on a port of the profile, or ssh accepts the image's default password.

HOST is an alias, a name or an address, with an optional user@. The command runs
the ssh on your PATH, so your ssh configuration, keys and jump hosts apply. The
user must be root, or be allowed to use sudo. If sudo needs a password, the
command asks for it once, and tries it on every host.

The hosts may create a cluster only if "agent init" made the profile on this
computer and no cluster has been seen since, or with --bootstrap. Hosts that you
add later get the fleet's current settings and version. If this computer reaches
the fleet only through ssh, also name a host that already belongs to it.

If the hosts may not create a cluster and do not find one, as in a rebuild, the
command ends successfully, and names "agent recover" as the next step.

With --via, or if an ssh host is remembered for the fleet, that is the jump host
for every HOST. It may be one of them.

With --application, or after "agent init --application", the hosts also set up
PostgreSQL or k3s, even if they already belong to the fleet. The command does
not wait for that. It refuses a host that has a database or k3s of its own.

It is safe to repeat the command. A host that already belongs to the fleet keeps
its version and settings, and is not restarted.`,
		Example: `  agent install pi1 pi2 pi3
  agent install admin@10.0.0.14 --check   only check, and show what would be done
  agent install pi1 pi2 pi3 --application postgresql
  agent install pi4 --package muster_0.6.0_arm64.deb`,
		Args: func(_ *cobra.Command, hosts []string) error { return sshinstall.CheckHosts(hosts) },
		RunE: func(cmd *cobra.Command, hosts []string) error {
			if o.Timeout <= 0 {
				return cli.BadTimeout(o.Timeout)
			}
			if cmd.Flags().Changed("application") {
				o.Application = strings.ToLower(o.Application)
				if err := provision.CheckApplication(o.Application); err != nil {
					return err
				}
			}
			if err := g.CanConfirm(o.Yes || o.Check); err != nil {
				return err
			}
			o.Hosts = hosts
			return sshinstall.Run(cmd.Context(), g.App, o)
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.Packages, "package", nil, "install this `FILE` instead of the package that came with the "+
		"program (once for each architecture)")
	f.StringVar(&o.Application, "application", "",
		"also set up the application `NAME`, postgresql or k3s, on these hosts and on later boards")
	f.BoolVar(&o.Bootstrap, "bootstrap", false, "allow the hosts to create a new, empty cluster")
	f.BoolVar(&o.Check, "check", false, "only check the hosts, and show what would be done")
	f.BoolVarP(&o.Yes, "yes", "y", false, "do not ask for confirmation")
	f.DurationVar(&o.Timeout, "timeout", 5*time.Minute, "how long to wait for the roles")
	return cmd
}
