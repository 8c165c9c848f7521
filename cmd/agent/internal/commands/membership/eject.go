package membership

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/adopting"
	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/handover"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/profilefile"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wholefile"
	"muster/profiles"
)

func (g *Group) ejectCommand() *cobra.Command {
	var out string
	var yes bool
	cmd := &cobra.Command{
		Use:   "eject",
		Short: "Hand this board's member over to a plain etcd without the agent",
		Long: `Permanently stops the agent on this board, and prepares its member to run under
plain etcd 3.7 or later. The output directory gets the data, the certificates,
etcd.env and a systemd unit. The member keeps its ID, data and settings, and the
cluster keeps working. A standby has no member to eject (exit code 5).

The member keeps rejecting certificates that are already revoked, but does not
learn of later revocations. Muster no longer repairs it, so you must update its
address or replace it yourself. Boards that still run an agent replace the
member with a standby once it has been down for "heal.replace_after". So start
etcd soon, and eject one board at a time.`,
		Example: `  agent eject                              into /var/lib/etcd
  agent eject --out /mnt/data/etcd --yes`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := g.CanConfirm(yes); err != nil {
				return err
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			dir, err := filepath.Abs(out)
			if err != nil {
				return err
			}
			return g.eject(ctx, dir, yes)
		},
	}
	cmd.Flags().StringVar(&out, "out", "/var/lib/etcd", "the `DIR` for etcd's data, certificates and configuration")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

func (g *Group) eject(ctx context.Context, dir string, yes bool) error {
	if !g.Service.IsRoot() {
		return exit.Fail("only root can eject an etcd member", "sudo agent eject")
	}
	if err := adopting.CheckDir(dir); err != nil {
		return exit.Usage("choose another directory", "--out: %w", err)
	}
	if _, err := os.Lstat(filepath.Join(dir, adopting.DataName)); err == nil {
		return g.occupied(ctx, dir)
	}
	p, err := profilefile.InEffect(g.App)
	if err != nil {
		return err
	}
	if err := handover.CheckEjectable(ctx, g.Client()); err != nil {
		return err
	}
	earlier := placing.Ejecting(g.Global.ConfigDir)
	if earlier != dir { // otherwise its files, and a part of its copy, may already be there
		if err := handover.CheckEjectDir(g.Global.StateDir, dir, p); err != nil {
			return err
		}
	}
	for _, note := range adopting.EjectNotes(p) {
		fmt.Fprintln(g.Stdout, "note:", note)
	}
	if err := g.Confirm(ctx, yes, "This will permanently stop the agent on this board. Its member stays down "+
		"until you start plain etcd with the data and configuration in "+dir+"."); err != nil {
		return err
	}
	// Without an agent, nobody hears of it: the other boards then list this one as gone.
	_ = g.Client().Command(ctx, control.AnnounceEject)
	reader, err := host.DatabaseReader(g.App)
	if err != nil {
		return err
	}
	if err := placing.NoteEject(g.Global.ConfigDir, dir); err != nil {
		fmt.Fprintf(g.Stderr, "agent: warning: cannot record that the eject has started. The command continues, but "+
			"if it is interrupted, this board will not remind you to run it again: %v\n", err)
	}
	data, _ := statedir.MemberData(g.Global.StateDir) // handover.Eject reports a directory that cannot be read
	retired, err := g.retire(ctx, dir, data != "")
	if err == nil {
		if err = handover.Eject(ctx, g.Global.StateDir, dir, earlier == dir, p, reader); err == nil {
			return g.endEject(ctx, dir, p)
		}
		err = halfEjected(err)
	}
	if _, missing := os.Lstat(filepath.Join(dir, adopting.DataName)); !retired && missing != nil {
		_ = placing.NoteEject(g.Global.ConfigDir, earlier) // this attempt has changed nothing, and err says why
	}
	return err
}

// endEject takes the last steps. The eject is unfinished until the owner has been told how to start etcd.
func (g *Group) endEject(ctx context.Context, dir string, p *profiles.Profile) error {
	_, err := fmt.Fprint(g.Stdout, g.afterEject(dir, p))
	if err = errors.Join(err, g.disableStopped(ctx)); err != nil {
		return err
	}
	return placing.NoteEject(g.Global.ConfigDir, "")
}

// afterEject says how the member in dir goes on.
func (g *Group) afterEject(dir string, p *profiles.Profile) string {
	admin := ""
	if p.Etcd.TLS {
		root := adopting.CertificatesIn(dir)
		admin = fmt.Sprintf("Access control stays as it is. To act as etcd's user root, run etcdctl with:\n"+
			"  --cacert %s --cert %s --key %s\n", quote.Shell(root.CA), quote.Shell(root.Client), quote.Shell(root.ClientKey))
	}
	return fmt.Sprintf(
		`%[1]s has everything etcd needs. Install etcd 3.7 or later (github.com/etcd-io/etcd/releases) as
/usr/local/bin/etcd, then run:
  systemctl enable --now %[2]s
%[5]sTo bring this board back to its fleet while that etcd runs:
  agent adopt --profile %[3]s --data-dir %[4]s
`, dir, quote.Shell(filepath.Join(dir, adopting.UnitName(p))),
		quote.Shell(placing.ProfilePath(g.Global.ConfigDir)), quote.Shell(filepath.Join(dir, adopting.DataName)), admin)
}

// hasService reports whether an installed service would run on this state directory.
func (g *Group) hasService(ctx context.Context) bool {
	// The service uses the default directories. Any other belongs to an agent that is started by hand.
	if g.Global.StateDir != cli.DefaultStateDir {
		return false
	}
	installed, err := g.Service.Installed(ctx)
	return installed && err == nil // it fails without systemd
}

// disableStopped keeps a service that was only stopped from starting at the next boot, and taking etcd's local port.
func (g *Group) disableStopped(ctx context.Context) error {
	if !g.hasService(ctx) {
		return nil
	}
	if _, err := g.Service.Disable(ctx); err != nil {
		return exit.New(exit.Failed, fmt.Errorf("cannot disable the service: %w", err),
			`the member has been ejected. To finish, run "systemctl disable muster"`)
	}
	return nil
}

// retire stops the service under the restart lock, as a shutdown does, after checking that dir can be created.
// touched says that the service may have changed.
func (g *Group) retire(ctx context.Context, dir string, hasData bool) (touched bool, err error) {
	// A service that is only stopped would start after a power cut, and take the moved data for lost.
	if !host.AgentIsService(ctx, g.App, g.Service) && !(hasData && g.hasService(ctx)) {
		return false, nil
	}
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return false, err
	}
	if _, err := g.Service.Disable(ctx); err != nil {
		return true, halfEjected(fmt.Errorf("cannot disable the service: %w", err))
	}
	if err := g.Service.Stop(ctx); err != nil {
		return true, halfEjected(err)
	}
	return true, nil
}

// halfEjected gives a hint to a failure that may have left the member without a program that runs it.
func halfEjected(err error) error {
	f := exit.Of(err)
	f.Hint = f.Hint.Else(problem.Hint("this board's etcd member may be down. Run the same command again to " +
		`finish, or go back to the agent with "agent join --profile FILE"`))
	return f
}

// occupied refuses a dir that has data. If an eject has left the member there, occupied finishes that eject or repeats
// its output. If the board has an agent or a member again, the data is out of date and must not be started.
func (g *Group) occupied(ctx context.Context, dir string) error {
	f := exit.Usage("choose another directory with --out", "%s already contains data", dir)
	p, err := profilefile.InEffect(g.App)
	if err != nil || !wholefile.Exists(filepath.Join(dir, adopting.UnitName(p))) ||
		wholefile.Exists(filepath.Join(g.Global.StateDir, "etcd")) {
		return f
	}
	if _, err := g.Client().Status(ctx); errors.Is(err, control.ErrNoAgent) {
		if placing.Ejecting(g.Global.ConfigDir) == dir {
			if err := handover.EndEject(g.Global.StateDir); err != nil {
				return halfEjected(err)
			}
			return g.endEject(ctx, dir, p)
		}
		f.Lines = strings.Split(strings.TrimSpace(g.afterEject(dir, p)), "\n")
		f.Hint = problem.Hint("the member has already been ejected to that directory. Follow the instructions above")
	}
	return f
}
