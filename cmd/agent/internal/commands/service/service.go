package service

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/systemd"
)

func (g *Group) serviceCommand() *cobra.Command {
	return cli.ParentCommand(&cobra.Command{
		Use:   "service",
		Short: "Manage this board's systemd service",
		Long: `Manages the agent's systemd service. With the Debian package, apt installs and
removes the service. Without the package, copy the binary to its final path and
run "agent service install": that creates the same units and the account
_muster, and starts the service now and at each boot.`,
		Example: `  sudo install -b -m 0755 agent /usr/local/bin/agent
  sudo /usr/local/bin/agent service install
  agent service status`,
	},
		g.serviceInstallCommand(), g.serviceUninstallCommand(),
		g.servicePlainCommand("start", "Start the service, and return when its agent is ready",
			"The service is running",
			g.Service.Start),
		g.servicePlainCommand("stop",
			"Stop the service until the next start, upgrade or boot (the board remains a member)",
			"The service is stopped", g.Service.Stop),
		g.serviceRestartCommand(), g.serviceStatusCommand(), g.servicePrintCommand(),
	)
}

// needRoot refuses early, with a reason, what would fail halfway.
func (g *Group) needRoot(command string) error {
	if g.Service.IsRoot() {
		return nil
	}
	return exit.Fail("only root can change the service", "sudo agent service "+command)
}

func (g *Group) serviceInstallCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "install",
		Short: "Install this binary as the service, on a board without the package",
		Long: `Creates the account _muster and the units in /etc/systemd/system, and starts and
enables the service. The units run this binary from its current path, with
symbolic links resolved. Anything that is already set up is kept.

After you replace the binary, run install again to update the units, and
"agent service restart" to start the new version. The command is refused (exit
code 5) if a package has installed the service.`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := g.needRoot("install"); err != nil {
				return err
			}
			bin, err := g.Executable()
			if err != nil {
				return fmt.Errorf("cannot find the path of this program: %w", err)
			}
			changed, err := g.Service.Install(cmd.Context(), bin)
			switch {
			case err != nil:
				return host.ServiceFailure(err)
			case !changed:
				return g.Println("The service is already installed and running. Nothing was changed.")
			}
			return g.Println("The service is installed and running, and will start at every boot. To join a fleet, run " +
				`"agent join --profile FILE".`)
		},
	}
}

func (g *Group) serviceUninstallCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "uninstall",
		Short: "Stop the service and remove its units, but keep all data",
		Long: `Stops the service and removes the units that "agent service install" wrote. The
account, the profile and all data are kept, and the board remains a member of
the cluster. To remove the member, use "agent leave". The command is refused
(exit code 5) if a package has installed the service.`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := g.needRoot("uninstall"); err != nil {
				return err
			}
			changed, err := g.Service.Uninstall(cmd.Context())
			switch {
			case err != nil:
				return host.ServiceFailure(err)
			case !changed:
				return g.Println("The service is not installed. Nothing was changed.")
			}
			return g.Println("The service was stopped and removed. /etc/muster and /var/lib/muster were kept.")
		},
	}
}

func (g *Group) servicePlainCommand(command, short, done string, do func(context.Context) error) *cobra.Command {
	return &cobra.Command{
		Use:   command,
		Short: short,
		Args:  cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := g.needRoot(command); err != nil {
				return err
			}
			if err := do(cmd.Context()); err != nil {
				return host.ServiceFailure(err)
			}
			return g.Println(done)
		},
	}
}

func (g *Group) servicePrintCommand() *cobra.Command {
	bin, unit := "", systemd.Unit
	cmd := &cobra.Command{
		Use:     "print",
		Short:   "Print one of the package's systemd units",
		Example: "  agent service print --bin /usr/bin/agent",
		Args:    cli.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if bin == "" {
				var err error
				if bin, err = g.Executable(); err != nil {
					return fmt.Errorf("cannot find the path of this program: %w", err)
				}
			}
			text, err := systemd.Text(unit, bin)
			if err != nil {
				return exit.Usage("give the path that the program will have, such as --bin /usr/bin/agent", "%w", err)
			}
			_, err = io.WriteString(g.Stdout, text)
			return err
		},
	}
	cmd.Flags().StringVar(&bin, "bin", "", "`PATH` of the binary (default: this binary)")
	cmd.Flags().Var(cli.OneOf(&unit, systemd.Units...), "unit", "the unit to print: muster, muster-profile (imports a "+
		"profile from the boot partition), muster-hostname (sets the host name), muster-mount (waits for the data "+
		"disk), muster-quorum and muster-quorum.target (delay programs that need the cluster), muster-reboot and "+
		"muster-reboot.timer (automatic reboots), muster-upgrade and muster-upgrade.path (signed upgrades and "+
		"reboots), muster-action and muster-action.path (signed commands for this board)")
	return cmd
}
