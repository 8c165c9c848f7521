package change

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/action"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/rollouts/follower"
	"muster/cmd/agent/internal/rollouts/reboot"
	"muster/internal/signed"
	"muster/systemd"
)

// signedRebootLimit is the default of --timeout for one board. A laptop that is switched off or loses its network cannot
// withdraw the request, and the board must not reboot days later.
const signedRebootLimit = 10 * time.Minute

// rebootFromLaptop reboots the board of --board, and waits until it is back.
func (g *Group) rebootFromLaptop(ctx context.Context, o allOptions) error {
	limit := cmp.Or(o.start.timeout, signedRebootLimit)
	if limit < 0 {
		return cli.BadTimeout(limit)
	}
	if err := g.CanConfirm(o.start.yes); err != nil {
		return err
	}
	r, err := action.Prepare(ctx, g.App, o.sign.key, signed.Action{Verb: signed.Reboot, Timeout: limit})
	if err != nil {
		return err
	}
	before := r.Before
	if p := (reboot.Options{}).DiskRefusal(before.Status); p.ID != "" {
		return exit.On(r.Name, exit.Decline(p))
	}
	question := r.Name + " will reboot as soon as the cluster can spare it." + output.HandOverText(before.Status)
	if reboot.StopsCluster(before.Status) {
		question = r.Name + " will reboot. The cluster will be unavailable until it is back, because it is the only voter."
		if before.Status.PostgreSQL != nil {
			question += " PostgreSQL will take no writes meanwhile."
		}
	}
	fault := before.Status.Board.DiskFault()
	if fault != "" {
		question += " Its disk " + fault + ", so etcd may not start on it until that is fixed."
	}
	if err := r.Perform(ctx, o.start.yes, question, limit, func(now control.ActionState) bool {
		fault = now.Status.Board.DiskFault()
		return now.Target.Boot != before.Target.Boot &&
			(output.Placed(now.Status) || !output.Placed(before.Status) || fault != "")
	}); err != nil {
		return err
	}
	if fault != "" {
		return r.Say(r.Name + " has rebooted and is back online, but its disk " + fault)
	}
	return r.Say(r.Name + " has rebooted, and is back online")
}

// rolloutActCommand is the process of muster-action.service.
func (g *Group) rolloutActCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "act",
		Short:  "Verify and run the signed command for this board that the agent has received",
		Hidden: true,
		Args:   cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !g.Service.IsRoot() {
				return exit.Fail("this command must run as root", "muster-action.service runs this command "+
					"automatically, so you do not need to run it")
			}
			err := follower.Actor{ConfigDir: g.Global.ConfigDir, RunDir: g.Global.RunDir, Boot: systemd.BootID(),
				Do: g.runAction}.Run(cmd.Context())
			if err != nil {
				return &exit.Failure{Code: exit.Failed, Err: withHint(err)}
			}
			return nil
		},
	}
}

func (g *Group) runAction(ctx context.Context, a signed.Action, progress func(string)) error {
	g.OnProgress = progress
	switch a.Verb {
	case signed.Reboot:
		return g.reboot(ctx, reboot.Options{Timeout: a.Timeout, FromLaptop: true})
	case signed.Hostname:
		return host.SetHostname(ctx, g.App, g.Service, a.Name)
	}
	return g.Leave(ctx, a)
}
