package start

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"muster/agent"
	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/daemon"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/profilefile"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/profiles"
)

type joinOptions struct {
	profile       string
	timeout       time.Duration
	noWait        bool
	foreground    bool
	instead       bool
	exitWithStdin bool
	fromBoot      bool
	adopted       bool   // adopt has judged the member with the applied settings, and has stopped its old server
	bootRoot      string // "/" but in tests
	board         daemon.BoardFlags
}

func (g *Group) joinCommand() *cobra.Command {
	var o joinOptions
	cmd := &cobra.Command{
		Use:   "join {--profile FILE | --from-boot}",
		Short: "Join this board to a fleet, and wait until it has a role",
		Long: `Checks and installs the profile, starts the service, and shows progress until
this board is a voter, learner or standby of a cluster that has quorum. Running
it again with the same profile changes nothing. A board that already belongs to
a fleet does not join a different one. To install and join several boards from
your laptop, use "agent install".

If another program listens on a port of the profile, the command names it and
changes nothing. --foreground and --from-boot do not make that check.

If you join again with a changed profile, a voter waits to restart until that is
safe for the cluster. It does not wait if there is no quorum, or if the profile
disables etcd.tls. Disabling TLS can stop writes until a majority of the voters
have the new profile.

On this board, the values in the profile override those of the last
settings rollout, even without a quorum. With --foreground, which
containers use at every start, they do so only if the profile file has changed.
If the file is unchanged and the board cannot find any other board, it also
tries the seeds and mdns settings in the file.

Use --instead on a board that was offline when "agent expel" gave the fleet a
new secret. It installs the profile with the new secret and keeps the board's
data. If an attacker may be on the network, you can also use --instead to change
the secret by hand, one board at a time. Writes stop briefly when half of the
voters have the new secret.

--instead restarts the agent immediately, so it also works if the running agent
does not respond.

--from-boot installs the profile from /boot/firmware/muster.yaml or
/boot/muster.yaml, and removes the secret from the boot partition. It does not
start the agent. If the boot partition has a snapshot named restore.db, the
command moves it to the profile's directory, and a new fleet starts with its
data. muster-profile.service runs "agent join --from-boot" before each start of
the agent.`,
		Example: `  agent join --profile lab.yaml                on every board, in any order
  agent join --profile lab.yaml --timeout 30m  if the other boards start later
  agent join --profile lab.yaml --foreground   without systemd, for containers
  ssh board1 sudo agent join --profile - < lab.yaml   leaves no extra copy`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.check(cmd); err != nil {
				return err
			}
			if o.fromBoot {
				return g.joinFromBoot(o)
			}
			return g.join(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.profile, "profile", "", "the fleet's profile, the same `FILE` on every board")
	f.DurationVar(&o.timeout, "timeout", 5*time.Minute,
		"how long to wait for a role (not with --foreground)")
	f.BoolVar(&o.noWait, "no-wait", false, "start the service, but do not wait for a cluster")
	f.BoolVar(&o.foreground, "foreground", false, "run the agent in the foreground, without the service")
	f.BoolVar(&o.instead, "instead", false, "replace this board's secret with the one in the profile")
	f.BoolVar(&o.exitWithStdin, "exit-with-stdin", false, "with --foreground: exit when standard input is closed")
	f.BoolVar(&o.fromBoot, "from-boot", false, "only install the profile from the boot partition")
	f.StringVar(&o.bootRoot, "boot-root", "/", "with --from-boot: the directory that contains boot/")
	_ = f.MarkHidden("exit-with-stdin")
	_ = f.MarkHidden("boot-root")
	o.board.Add(f)
	return cmd
}

func (o *joinOptions) check(cmd *cobra.Command) error {
	switch {
	case o.fromBoot:
		return o.checkFromBoot(cmd)
	case o.profile == "":
		return exit.Usage(`use your fleet's profile, or create one for a new fleet with "agent init"`,
			"--profile FILE is missing")
	case o.timeout <= 0:
		return cli.BadTimeout(o.timeout)
	case o.foreground && o.noWait:
		return exit.Usage("remove one of them", "--foreground and --no-wait cannot be used together")
	case o.exitWithStdin && o.profile == cli.StandardStream:
		return exit.Usage("pass the profile as a file", "--exit-with-stdin and --profile - cannot be used together")
	case o.exitWithStdin && !o.foreground:
		return exit.Usage(cli.HelpHint("join"), "--exit-with-stdin needs --foreground")
	}
	for _, name := range daemon.BoardFlagNames {
		if !o.foreground && cmd.Flags().Changed(name) {
			return exit.Usage("remove the flag to let the service detect the value, or add --foreground",
				"--%s needs --foreground", name)
		}
	}
	return nil
}

func (g *Group) join(ctx context.Context, o joinOptions) error {
	config, err := g.Daemon.Config(o.board)
	if err != nil {
		return err
	}
	if o.foreground {
		// This may run the command again, which must find its input unread, and must not repeat any output.
		if _, err := g.Daemon.ShedEnvironment(); err != nil {
			return err
		}
	}
	// Checked first: also who may not write here learns what is wrong with it.
	p, err := profilefile.FromArgument(ctx, g.App, o.profile)
	if err != nil {
		return err
	}
	if o.foreground {
		if p.Hostname != "" && config.Name == "" {
			fmt.Fprintf(g.Stdout, "The host name pattern %s is not applied, because --foreground does not change this "+
				"machine's host name. You can name the board with --name\n", p.Hostname)
		}
		// Only the daemon can tell whether another agent runs on the state
		// directory, whose profile must stay.
		config.Profile, config.Instead = o.profile, o.instead
		_ = placing.NoteEject(g.Global.ConfigDir, "") // if the note stays, the agent warns of it
		ctx, stop := cli.UntilSignal(ctx)
		defer stop()
		return g.joinForeground(ctx, config, o.exitWithStdin)
	}
	profilefile.WarnOfFlaws(g.App, profilefile.FlawsOfArgument(g.App, o.profile, true))
	flags := "--profile " + quote.Shell(o.profile)
	if o.profile == cli.StandardStream {
		flags += " < FILE"
	}
	if err := g.needRootToJoin(flags); err != nil {
		return err
	}
	there, err := g.serviceInstalled(ctx)
	if err != nil {
		return err
	}
	if !o.adopted { // a refusal would leave that member stopped
		if err := g.checkPorts(ctx, p); err != nil {
			return err
		}
	}
	host.SyncExecutable(g.App)
	place := g.Daemon.Placer(o.instead)
	changed, err := place(g.Global.ConfigDir, g.Global.StateDir, o.profile)
	if err != nil {
		return err
	}
	if !there {
		if err := g.installService(ctx); err != nil {
			return err
		}
		// The account that may read it is there only now.
		if _, err := place(g.Global.ConfigDir, g.Global.StateDir, o.profile); err != nil {
			return err
		}
	}
	if p.Hostname != "" {
		if err := host.SetHostname(ctx, g.App, g.Service, ""); err != nil { // the cluster works under any name
			fmt.Fprintln(g.Stderr, "agent: warning: "+output.OneLine(err.Error()))
		}
	}
	if p, err = statedir.InForce(g.Global.StateDir, p); err != nil {
		return err
	}
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	prevails := false
	if !o.adopted {
		if prevails, err = g.overrideAppliedSettings(ctx, p); err != nil {
			return err
		}
	}
	return g.joinService(ctx, o, p, changed || prevails)
}

// overrideAppliedSettings puts the file's values in force where an edition overrides them, and reports whether that
// needs a restart.
func (g *Group) overrideAppliedSettings(ctx context.Context, file *profiles.Profile) (bool, error) {
	if running, _ := profilefile.StoredOverlay(g.App, file); running.Equal(file) {
		return false, nil
	}
	s, _ := g.Client().Status(ctx) // without an answer the database's size is unknown
	keys, warning, err := placing.Prevail(g.Global.StateDir, file, "", s.QuotaNeeded(!file.Heal.SpaceByOrder))
	if warning != "" {
		fmt.Fprintln(g.Stderr, "agent: warning: "+output.OneLine(warning))
	}
	if len(keys) > 0 {
		fmt.Fprintf(g.Stderr, "agent: warning: on this board, the profile file now overrides these settings of the "+
			"last settings rollout: %s\n",
			strings.Join(keys, ", "))
	}
	return len(keys) > 0, err
}

// needRootToJoin refuses, before anything is touched, what would fail halfway.
func (g *Group) needRootToJoin(flags string) error {
	if g.Service.IsRoot() {
		return nil
	}
	return exit.Fail("installing a profile requires root", "sudo agent join "+flags)
}

// joinForeground runs the daemon in this process and tells on stdout how it fares.
func (g *Group) joinForeground(ctx context.Context, config agent.Config, exitWithStdin bool) error {
	ctx, cancel := context.WithCancel(ctx)
	var beside sync.WaitGroup
	defer beside.Wait()
	defer cancel()
	if exitWithStdin {
		beside.Go(func() {
			cli.Drain(ctx, g.Stdin)
			cancel()
		})
	}
	beside.Go(func() {
		g.Follow(ctx, output.BoardProgress, "", g.ProgressLines(), nil)
	})
	return g.Daemon.Run(ctx, config)
}

// serviceInstalled tells, before anything is touched, whether the service is
// installed, and fails where it cannot be.
func (g *Group) serviceInstalled(ctx context.Context) (bool, error) {
	there, err := g.Service.Installed(ctx)
	if err == nil && !there {
		_, err = g.Service.State(ctx)
	}
	if err == nil && !there {
		var bin string
		if bin, err = g.Executable(); err == nil {
			err = g.Service.Runnable(bin)
		}
	}
	if err != nil {
		return false, host.ServiceFailure(fmt.Errorf("cannot set up Muster's systemd service: %w", err))
	}
	return there, nil
}

// installService makes this program the service, where no package has.
func (g *Group) installService(ctx context.Context) error {
	bin, err := g.Executable()
	if err != nil {
		return fmt.Errorf("cannot find the path of this program, so the service was not installed: %w", err)
	}
	if _, err := g.Service.Install(ctx, bin); err != nil {
		return host.ServiceFailure(fmt.Errorf("cannot install the service: %w", err))
	}
	return nil
}

// joinService starts the service and waits until the board has its place.
func (g *Group) joinService(ctx context.Context, o joinOptions, p *profiles.Profile, changed bool) error {
	id := placing.ProfileID(p)
	patience, begun := min(o.timeout, statusPatience), time.Now() // for all questions together
	s, err := g.Client().Status(ctx)
	if !o.instead && statusUnanswered(err) {
		if s, err = g.awaitStatus(ctx, patience); statusUnanswered(err) {
			return notRestarted(ctx, err)
		}
	}
	patience -= time.Since(begun)
	// An earlier join may have been cut off before the agent was restarted.
	behind := err == nil && s.Fleet != nil && s.Fleet.Profile != "" && s.Fleet.Profile != id
	voterRestarts := (changed || behind) && err == nil && s.Board.Role == "voter" && output.HasQuorum(s)
	dropsTLS := voterRestarts && !p.Etcd.TLS && listedWithTLS(s)
	// A voter with another secret or without TLS cannot return to the others, who would wait for it for ever.
	rolling := voterRestarts && !o.instead && !dropsTLS
	// An agent without a profile looks for one all the time.
	looking := err == nil && s.Fleet == nil
	if err := g.Service.EnableStart(ctx, (changed || behind) && !rolling && !looking); err != nil {
		if ctx.Err() != nil {
			return exit.Fail("interrupted while starting the service", "run the same command again")
		}
		return exit.New(exit.Failed, fmt.Errorf("cannot start the service: %w", err),
			`the profile is installed. Look for the cause with "journalctl -u muster", then run the same command again`)
	}
	if err := placing.NoteEject(g.Global.ConfigDir, ""); err != nil {
		return fmt.Errorf("the service is running, but may wrongly warn that a handover to plain etcd (eject) is "+
			"unfinished, because that warning could not be cleared: %w. Run the same command again", err)
	}
	if rolling {
		if err := g.Client().Send(ctx, control.Restart, control.RestartRequest{}); err != nil {
			return cli.NotAccepted(err)
		}
	}
	again, err := g.joinAgain(ctx, patience)
	if err != nil {
		return err
	}
	say := g.ProgressLines()
	switch {
	case rolling:
		say("Installed the profile. The agent will restart to apply it as soon as that is safe for the cluster")
	case dropsTLS:
		say("The profile disables TLS, so the agent restarted immediately. Writes can stop until a majority of the " +
			"voters have this profile, so run the same command on the remaining voters now")
	case changed:
		say("Installed the profile. The service is running")
	case again:
		say("This board had left the fleet, and is now rejoining it")
	case behind:
		say("The profile was already installed. Restarted the service, which was still using an older one")
	default:
		say("The profile was already installed. The service is running")
	}
	if o.noWait {
		g.awaitPickup(ctx, min(o.timeout, profilePickup), say)
		return nil
	}
	return g.awaitRole(ctx, o.timeout, id, say)
}

// statusPatience is how long join asks a busy agent for its role.
const statusPatience = 30 * time.Second

// statusUnanswered reports whether a status call failed although an agent listens. That agent may run a voter.
func statusUnanswered(err error) bool { return err != nil && !errors.Is(err, control.ErrNoAgent) }

// awaitStatus asks until the agent answers or is gone, or the time is up.
func (g *Group) awaitStatus(ctx context.Context, timeout time.Duration) (control.Status, error) {
	deadline := time.Now().Add(timeout)
	for range poll.Every(ctx, poll.Often) {
		if s, err := g.Client().Status(ctx); !statusUnanswered(err) || time.Now().After(deadline) {
			return s, err
		}
	}
	return control.Status{}, ctx.Err()
}

// notRestarted is the failure of a join that could not learn whether the agent needs a restart, or needs the restart
// lock for it.
func notRestarted(ctx context.Context, err error) *exit.Failure {
	if ctx.Err() != nil {
		return exit.Fail("interrupted. The profile is installed, but may not be in effect yet",
			"run the same command again")
	}
	return exit.New(exit.Timeout, fmt.Errorf("the profile is installed, but may not be in effect yet. The agent was "+
		"not restarted, because it did not report its status: %w", err),
		`run the same command again when "agent status" responds. Forcing a restart with "agent service restart `+
			`--now" can stop writes`)
}

// listedWithTLS reports whether the member of this board is known to speak TLS.
func listedWithTLS(s control.Status) bool {
	return slices.ContainsFunc(s.Members, func(m control.Member) bool {
		return control.Known(m.Board) == s.Board.ID && len(m.PeerURLs) > 0 &&
			strings.HasPrefix(m.PeerURLs[0], "https://")
	})
}

// joinAgain lets a board that has left take part again: its agent stays out,
// however often it starts, until it is told.
func (g *Group) joinAgain(ctx context.Context, patience time.Duration) (bool, error) {
	s, err := g.awaitStatus(ctx, patience)
	if ctx.Err() != nil {
		return false, exit.Fail("interrupted while starting the service", "run the same command again")
	}
	if statusUnanswered(err) {
		fmt.Fprintln(g.Stderr, "agent: warning: the agent did not report its status. If this board had left the "+
			"fleet, run the same command again to rejoin")
	}
	if err != nil || !output.HasLeft(s) {
		return false, nil
	}
	if err := g.Client().Command(ctx, control.Join); err != nil {
		return false, cli.NotAccepted(err)
	}
	return true, nil
}

// awaitRole waits until the board has its place with that profile.
func (g *Group) awaitRole(ctx context.Context, timeout time.Duration, id string, say func(string)) error {
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	done := func(s control.Status) bool {
		// The ID is the same before and after a restart that puts an unchanged file in force.
		pending, _ := statedir.JoinOf(g.Global.StateDir)
		return len(pending.Keys) == 0 && output.Placed(s) &&
			(s.Fleet == nil || s.Fleet.Profile == "" || s.Fleet.Profile == id)
	}
	placed := g.Now()
	describe := func(s control.Status) string { return joinProgress(s, g.Now().Sub(placed)) }
	last := g.Follow(waiting, describe, "", say, done)
	switch {
	case last != nil && done(*last):
		return nil
	case ctx.Err() != nil:
		return exit.Fail("interrupted", `the service keeps running. Check its progress with "agent status"`)
	default:
		return stillWaiting(timeout, last)
	}
}

// profilePickup is how long an idle agent may take to notice a new profile.
const profilePickup = 10 * time.Second

// awaitPickup waits until an idle agent has read the profile. Until then the agent refuses requests with "no profile".
func (g *Group) awaitPickup(ctx context.Context, timeout time.Duration, say func(string)) {
	deadline := time.Now().Add(timeout)
	for range poll.Every(ctx, poll.Often) {
		s, err := g.awaitStatus(ctx, time.Until(deadline))
		if statusUnanswered(err) {
			say(`The agent is not responding, so it may not have read the profile yet. Check later with "agent status"`)
		}
		if err != nil || s.Fleet != nil {
			return
		}
		if time.Now().After(deadline) {
			say(joinProgress(s, profilePickup))
			return
		}
	}
}

// joinProgress describes a board whose profile was put in place that long ago. Until its agent has read the file, the
// status is about the time before: no profile, or the mistakes of the former one.
func joinProgress(s control.Status, since time.Duration) string {
	switch {
	case s.Board.State != string(bootstrap.NoProfile):
		return output.BoardProgress(s)
	case since < profilePickup:
		return ""
	case s.Board.Holding:
		return s.Board.Why
	}
	return output.Capitalized(profileUnread, s)
}

const profileUnread = "the agent has not read the profile yet"

// stillWaiting is the failure of a join whose time is up: it says what is
// waited for, and on whom.
func stillWaiting(timeout time.Duration, last *control.Status) *exit.Failure {
	if last == nil {
		return exit.New(exit.Timeout, fmt.Errorf("timed out after %v: the service was started, but the agent is not "+
			"responding", timeout), `check its log with "journalctl -u muster"`)
	}
	if last.Board.State == string(bootstrap.NoProfile) && !last.Board.Holding {
		return exit.New(exit.Timeout, fmt.Errorf("timed out after %v: %s", timeout, profileUnread),
			`if "agent status" still shows no profile, check that the service uses the same --config-dir as this command`)
	}
	hint := output.NextHint(*last).Else(
		problem.Hint(`the service keeps running. Follow its progress with "agent status ` +
			`--watch"`))
	return exit.New(exit.Timeout, fmt.Errorf("timed out after %v: %s", timeout, output.WaitText(*last)), hint)
}
