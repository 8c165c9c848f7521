package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"syscall"
	"time"

	"muster/agent"
	"muster/agent/placing"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/logging"
	"muster/cmd/agent/internal/profilefile"
	"muster/internal/bugreport"
	"muster/systemd"
)

// Runner starts the daemon in this process. Tests replace its effects.
type Runner struct {
	*cli.App
	RunAgent func(context.Context, agent.Config) error
	Exec     func(file string, args, environ []string) error
	Place    func(configDir, stateDir, file string) (changed bool, err error) // installs a profile
}

// NewRunner returns a Runner with the real effects.
func NewRunner(a *cli.App) *Runner {
	return &Runner{App: a, RunAgent: onOneProcessor, Exec: syscall.Exec, Place: placing.FromFile}
}

// patience is how long a stopped service waits until the cluster can spare this board. The unit's TimeoutStopSec= is
// longer.
const patience = 15 * time.Second

// restartedVariable marks a re-executed agent. Its arguments are not a new "agent join", so a board that has left stays
// out.
const restartedVariable = "MUSTER_STARTED_ANEW"

// Run runs the daemon. To restart, it exits under systemd, and otherwise re-executes the installed binary.
func (r *Runner) Run(ctx context.Context, config agent.Config) (failed error) {
	if config.Ignored, failed = r.ShedEnvironment(); failed != nil {
		return failed
	}
	if config.Profile != "" {
		// Not earlier: ShedEnvironment may run the whole command again.
		profilefile.WarnOfFlaws(r.App, profilefile.FlawsOfArgument(r.App, config.Profile, false))
	}
	args, given := os.Args, config.Profile
	if err := r.becomeService(&config); err != nil {
		return err
	}
	if config.Profile != given {
		args = append(slices.Clip(args), "--profile", config.Profile) // the given one cannot be read again
	}
	_, config.Restarted = r.Getenv(restartedVariable)
	_, supervised := r.Getenv("NOTIFY_SOCKET")
	if supervised {
		config.Patience = patience
		ended, err := systemd.Begin(ctx, config.RunDir)
		if err != nil {
			config.Log.Warn().Err(err).Msg("cannot record this start of the agent, so restarts will not be delayed " +
				"if it crashes repeatedly. The agent starts anyway")
		}
		defer func() {
			if failed == nil {
				_ = ended() // the next agent waits 2 s for nothing
			}
		}()
	}
	err := r.RunAgent(ctx, config)
	if !errors.Is(err, agent.ErrRestart) {
		return err
	}
	if supervised || ctx.Err() != nil {
		return nil
	}
	file, err := r.Executable()
	if err == nil {
		err = r.Exec(file, args, append(slices.Clip(r.Environ), restartedVariable+"=1"))
	}
	return fmt.Errorf("the agent could not restart itself, and stays stopped until you start it: %w", err)
}

// onOneProcessor is the daemon. It mostly waits, and with several processors Go wakes a thread for each of them
// whenever there is something to do: that costs an idle agent more than the work itself, and slows the local endpoint.
// etcd is a process of its own and uses all of them.
func onOneProcessor(ctx context.Context, c agent.Config) error {
	runtime.GOMAXPROCS(1)
	return agent.Run(ctx, c)
}

// Config is what the flags say about the daemon.
func (r *Runner) Config(board BoardFlags) (agent.Config, error) {
	address, err := board.parseAddress()
	if err != nil {
		return agent.Config{}, err
	}
	recent := new(bugreport.Log)
	return agent.Config{
		StateDir: r.Global.StateDir, ConfigDir: r.Global.ConfigDir, RunDir: r.Global.RunDir,
		Name: board.name, Address: address, Interface: board.iface, Identity: board.identity,
		Child:   []string{host.Self, "etcd"},
		Version: r.Version,
		Log:     logging.New(r.App, recent), RecentLog: recent,
	}, nil
}

// Placer returns the function that installs a profile, with or without --instead.
func (r *Runner) Placer(instead bool) func(configDir, stateDir, file string) (bool, error) {
	if text := r.Input.Profile; text != nil {
		return func(configDir, stateDir, _ string) (bool, error) {
			return placing.FromText(configDir, stateDir, cli.InputName, text, instead)
		}
	}
	if instead {
		return placing.Instead
	}
	return r.Place
}
