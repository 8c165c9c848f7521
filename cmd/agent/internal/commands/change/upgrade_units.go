package change

import (
	"context"
	"path/filepath"

	"github.com/spf13/cobra"

	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/logging"
	"muster/cmd/agent/internal/rollouts/upgrade"
)

// upgradeUnit holds the hidden flags with which root's units call `agent upgrade`.
type upgradeUnit struct {
	guard     bool
	probation string
}

func (u *upgradeUnit) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&u.guard, "guard", false, "supervise the upgrade in progress, and roll it back if it fails")
	f.StringVar(&u.probation, "probation", "",
		"monitor the version installed by this `ATTEMPT` during its rollback window")
	for _, name := range []string{"guard", "probation"} {
		f.Lookup(name).Hidden = true
	}
}

func (g *Group) runUpgradeUnit(ctx context.Context, u upgradeUnit) error {
	if !g.Service.IsRoot() {
		return errUpgradeNeedsRoot()
	}
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	var run func(context.Context) error
	if u.guard {
		run = (&upgrade.Runner{Dir: upgrade.DefaultDir, StateDir: g.Global.StateDir, Agent: g.Client(), Log: g.Stdout,
			DataEtcd: g.dataEtcd}).Run
	} else {
		run = (&upgrade.Watcher{Dir: upgrade.DefaultDir, Attempt: u.probation, Agent: g.Client(),
			StateDir: g.Global.StateDir, RunDir: g.Global.RunDir, Log: g.Stdout}).Run
	}
	if err := run(ctx); ctx.Err() == nil {
		return err
	}
	return nil
}

func (g *Group) dataEtcd(ctx context.Context) (int, error) {
	reader := etcd.Subprocess{Argv: []string{host.Self, "etcd"}, Log: logging.New(g.App)}
	data, err := reader.Inspect(ctx, filepath.Join(g.Global.StateDir, "etcd"))
	return etcd.Minor(data.Version), err
}
