package start

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/adopting"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/handover"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/profiles"
)

type adoptOptions struct {
	handover.Adoption
	join             joinOptions
	check, undo, yes bool
}

func (g *Group) adoptCommand() *cobra.Command {
	var o adoptOptions
	cmd := &cobra.Command{
		Use:   "adopt {--profile FILE | --undo}",
		Short: "Take over this board's member of a manually set up etcd cluster",
		Long: `Takes over a running etcd cluster that was set up by hand, without moving any
data over the network. Keys, revisions, leases, users and all IDs stay as they
are. Run it on the board of every member.

If the members run etcd 3.6.11 or later, adopt one board at a time while the
cluster keeps working. With an older etcd, all members must be adopted at the
same time. Start this command on every board, and it waits until all are ready.
Writes then pause while each board copies its database.

The command stops the etcd server on this board, keeps it from starting again,
copies its data to /var/lib/muster and starts the agent. The members must use
plain http, so the profile needs "tls: false" at first.

--check shows the member's addresses before and after the adoption. The command
is refused (exit code 5) if the adoption would expose etcd's data, by serving it
without TLS on an additional address. The refusal says how to proceed. For a
cluster of one member, set "tls: true" in the profile.

After a failure or a power cut, run the same command to finish the adoption. To
roll back to the old server instead, use --undo. You cannot undo once this
member has accepted a raft entry or voted for another member in the adopted
cluster. If the members had to be adopted at the same time, --undo is also
refused once a majority of them are adopted.`,
		Example: `  agent adopt --profile lab.yaml --check      can this cluster be adopted?
  agent adopt --profile lab.yaml              on every board
  agent adopt --profile lab.yaml --data-dir /home/pi/data.etcd      a member that is stopped
  agent adopt --undo                          roll back after a failure`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.validate(cmd); err != nil {
				return err
			}
			if err := g.CanConfirm(o.yes || o.check); err != nil {
				return err
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			o.ConfigDir, o.StateDir, o.Profile, o.Place = g.Global.ConfigDir, g.Global.StateDir, o.join.profile,
				g.Daemon.Place
			o.Variables = filepath.Join(g.Service.Etc, "default", "muster")
			if o.undo {
				return g.undoAdoption(ctx, o)
			}
			return g.adopt(ctx, o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.join.profile, "profile", "", "the fleet's profile, the same `FILE` on every board")
	f.StringVar(&o.Data, "data-dir", "",
		"the member's data `DIR`, if it is stopped or if several members run on this board")
	f.StringVar(&o.Snapshot, "snapshot", "", "first save a snapshot of the running cluster as `FILE`, which must not exist")
	f.BoolVar(&o.check, "check", false, "only check whether the member can be adopted")
	f.BoolVar(&o.undo, "undo", false, "roll back to the old server after an adoption that did not finish")
	f.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	f.DurationVar(&o.join.timeout, "timeout", 5*time.Minute, "how long to wait for the board to rejoin the cluster "+
		"after the adoption")
	f.BoolVar(&o.NoStart, "no-start", false, "take over the data, but do not start the agent")
	_ = f.MarkHidden("no-start")
	return cmd
}

func (o *adoptOptions) validate(cmd *cobra.Command) error {
	for _, name := range []string{"state-dir", "config-dir", "run-dir"} {
		if flag := cmd.Flags().Lookup(name); flag != nil && flag.Changed {
			o.Globals += " --" + name + " " + quote.Shell(flag.Value.String())
		}
	}
	if !o.undo {
		return o.join.check(cmd)
	}
	if o.Data != "" || o.Snapshot != "" {
		return exit.Usage("run the command without those flags",
			"--undo cannot be combined with --data-dir or --snapshot")
	}
	return nil
}

func (g *Group) adopt(ctx context.Context, o adoptOptions) error {
	p, err := profilefile.Load(o.join.profile)
	if err != nil {
		return err
	}
	if err := g.needRootToAdopt("--profile " + quote.Shell(o.join.profile)); err != nil {
		return err
	}
	if o.Reader, err = host.DatabaseReader(g.App); err != nil {
		return err
	}
	handedOver, err := o.FindServer()
	if err != nil {
		return err
	}
	if handedOver {
		fmt.Fprintln(g.Stdout, "The member on this board has already been taken over, so its data is not copied again")
		return g.startAdopted(ctx, o)
	}
	// A board that returns after an eject still has the fleet's edition, and its agent will run with that.
	p, _ = profilefile.StoredOverlay(g.App, p)
	give := sudo.ForCaller(g.App, o.Snapshot)
	saved := func() {
		give()
		fmt.Fprintln(g.Stdout, "Snapshot saved as", quote.Text(o.Snapshot))
	}
	if err := o.Judge(ctx, p, saved); err != nil {
		return err
	}
	fmt.Fprint(g.Stdout, adoptionText(o.Facts, p))
	if o.check {
		fmt.Fprintln(g.Stdout, "This member can be adopted. To adopt it, run the same command without --check.")
		return nil
	}
	if !o.NoStart {
		// Without a service nothing could go on with the member.
		if _, err := g.serviceInstalled(ctx); err != nil {
			return err
		}
	}
	if err := g.Confirm(ctx, o.yes,
		"This will stop the old etcd server on this board, and run its member under Muster."); err != nil {
		return err
	}
	stopped, err := g.stopIdle(ctx)
	if err != nil {
		return err
	}
	if err := o.TakeOver(ctx, g.ProgressLines()); err != nil {
		if stopped && o.FoundsNothing() {
			err = errors.Join(err, g.Service.EnableStart(context.WithoutCancel(ctx), false))
		}
		return err
	}
	return g.startAdopted(ctx, o)
}

func adoptionText(f adopting.Facts, p *profiles.Profile) string {
	var b strings.Builder
	line := func(format string, args ...any) { b.WriteString(quote.Text(fmt.Sprintf(format, args...)) + "\n") }
	line("Cluster %s, data in %s", f.Cluster, f.Server.Data)
	for _, m := range f.Members {
		here := ""
		if m.ID == f.Own {
			here = ", on this board"
		}
		version := "version unknown"
		if said, ok := f.Said[m.ID]; ok {
			version = "etcd " + said.Version
		}
		line("  member %s at %s, %s%s", output.OrDash(m.Name), strings.Join(m.PeerURLs, ", "), version, here)
	}
	for _, text := range adopting.Addresses(f, p) {
		line("%s", text)
	}
	if f.Begun {
		line("The adoption of this cluster has already begun, and still has to be finished on this board.")
		return b.String()
	}
	for _, note := range adopting.Notes(f, p) {
		line("note: %s", note)
	}
	if !f.Stopped && adopting.Together(f) {
		line("Members older than etcd 3.6.11 must all be adopted at the same time. Run this command on each of their boards.")
	}
	return b.String()
}

// stopIdle stops the service that the package has started. It would found another cluster as soon as it had a profile.
func (g *Group) stopIdle(ctx context.Context) (stopped bool, err error) {
	if !host.AgentIsService(ctx, g.App, g.Service) {
		return false, nil
	}
	s, err := g.Client().Status(ctx)
	if err != nil {
		return false, err
	}
	if s.Cluster.Founded {
		return false, exit.Refuse("this board belongs to fleet "+s.Fleet.Cluster+", which already has a cluster",
			problem.SeeCluster.Remedy())
	}
	return true, g.Service.Stop(ctx)
}

// startAdopted starts the agent on the data that was handed over, and waits until the board has its place.
func (g *Group) startAdopted(ctx context.Context, o adoptOptions) error {
	if o.NoStart || o.check {
		return nil
	}
	o.join.adopted = true
	// The old server has ended, so an interruption must not keep the agent from starting.
	return o.Finish(g.join(context.WithoutCancel(ctx), o.join))
}

// undoAdoption goes back to the old server. After a power cut it can be run again.
func (g *Group) undoAdoption(ctx context.Context, o adoptOptions) error {
	if err := g.needRootToAdopt("--undo"); err != nil {
		return err
	}
	journal, err := o.JournalToUndo()
	if err != nil {
		return err
	}
	// Also asked before the agent is stopped, so that a refusal costs the cluster nothing.
	if err := o.CanUndo(ctx, journal); err != nil {
		return err
	}
	if o.check {
		fmt.Fprintln(g.Stdout, "The adoption can be undone. To undo it, run the same command without --check.")
		return nil
	}
	question := "This will undo the adoption, and return the member to the old etcd server in " +
		quote.Text(journal.Server.Data) + "."
	if err := g.Confirm(ctx, o.yes, question); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	service := host.AgentIsService(ctx, g.App, g.Service)
	if service {
		if err := g.Service.Stop(ctx); err != nil {
			return err
		}
	}
	runs, err := o.GoBack(ctx, journal, func() (err error) {
		if installed, _ := g.Service.Installed(ctx); installed {
			_, err = g.Service.Disable(ctx)
		}
		return err
	})
	if runs {
		fmt.Fprintln(g.Stdout, "The old server is running again. Undo the adoption on the boards of the other members too.")
	} else if err == nil {
		fmt.Fprintln(g.Stdout, "The data is back in "+quote.Text(journal.Server.Data)+". No server was started, so "+
			"start the old etcd server yourself, as you did before the adoption.")
	}
	if service && (err != nil || !journal.HadProfile) {
		err = errors.Join(err, g.Service.EnableStart(ctx, false))
	}
	return err
}

func (g *Group) needRootToAdopt(flags string) error {
	if g.Service.IsRoot() {
		return nil
	}
	return exit.Fail("only root can adopt an etcd member", "sudo agent adopt "+flags)
}
