// Package sshinstall installs Muster on running boards, and joins them to the fleet, through the system's ssh.
//
// Each host has one session from the first check to the end. So a password login asks only once, and it does not matter
// that a host's name may stop resolving when it joins. host.sh is the host's side. check.go decides from the host's
// facts, and has no I/O. Whatever a host prints is untrusted, and is escaped before it is shown.
package sshinstall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/ports"
	"muster/cmd/agent/internal/provision"
	"muster/cmd/agent/internal/via"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/regular"
)

const (
	// lockPatience is how long another program, such as unattended-upgrades, may hold the lock of dpkg.
	lockPatience = 10 * time.Minute
	lockRetry    = 2 * time.Second

	againHint = "run the same command again. It continues where this one stopped"
)

// Options are the arguments and flags of the command.
type Options struct {
	provision.Options
	Hosts       []string
	Application string // "": the one that is recorded for the fleet, if any
	Check       bool
	Yes         bool
	Timeout     time.Duration // of the wait for roles
}

type host struct {
	name      string // as the user typed it
	shell     *shell
	sudo      *sudo // nil: the user is root
	facts     facts
	listeners []ports.Listener
	work      work
	said      string // its last line of progress
}

type installer struct {
	*cli.App
	Options
	hosts    []*host
	recorded string // the fleet's application, before this command

	printing sync.Mutex
	progress func(string)
}

// Run checks all hosts, asks, installs, joins, and waits until each has its role.
func Run(ctx context.Context, a *cli.App, o Options) error {
	if err := provision.NeedProfile(a); err != nil {
		return err
	}
	// A wrong --package is reported before any login.
	if _, err := provision.NewPlan(a, o.Options, provision.Fleet{}); err != nil {
		return err
	}
	recorded, err := provision.Application(a)
	if err != nil {
		return err
	}
	o.Application = cmp.Or(o.Application, recorded)
	if _, err := exec.LookPath("ssh"); err != nil {
		return exit.Fail("the program ssh was not found", "install OpenSSH's client, which Debian calls openssh-client")
	}
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	in := &installer{App: a, Options: o, recorded: recorded}
	defer in.disconnect()
	err = in.run(ctx)
	if err != nil && ctx.Err() != nil {
		return exit.Fail("interrupted", againHint)
	}
	return err
}

func (in *installer) run(ctx context.Context) error {
	if err := in.inspect(ctx); err != nil {
		return err
	}
	plan, text, err := in.plan(ctx)
	if err != nil {
		return err
	}
	if in.Check {
		return in.Println(output.Printable(in.FleetLine() + text + "\nAll checks passed. Nothing was changed."))
	}
	idle := !slices.ContainsFunc(in.hosts, func(h *host) bool { return h.work != work{} })
	if err := in.Confirm(ctx, in.Yes || idle, text); err != nil {
		return err
	}
	in.keepPackages(plan)
	in.rememberApplication()
	in.progress = in.ProgressLines()
	if err := in.each(ctx, func(h *host) error { return in.install(ctx, h) }); err != nil {
		return err
	}
	if err := in.each(ctx, func(h *host) error { return in.join(ctx, h, plan) }); err != nil {
		return err
	}
	// A setup waits for the cluster by itself, so it also runs if the wait for the roles times out.
	if err := in.each(ctx, func(h *host) error { return in.startSetup(ctx, h) }); err != nil {
		return err
	}
	err = in.awaitRoles(ctx, plan.ExpectsCluster())
	if err != nil && !errors.Is(err, errNoCluster) {
		return err
	}
	in.meetFleet(ctx) // a recovery has to reach the boards too
	if err != nil {
		return in.explainRebuild()
	}
	return in.explainSetup()
}

// inspect connects to one host at a time, so that the questions of ssh and sudo do not get mixed up.
func (in *installer) inspect(ctx context.Context) error {
	if tunnel := in.Laptop.Fleet.Tunnel(); tunnel != nil {
		if err := tunnel.LogIn(ctx); err != nil {
			return err
		}
	}
	var failures []error
	var changed []via.OldKey
	user := sudoer{app: in.App}
	for _, name := range in.Hosts {
		_ = in.Println("Checking " + name)
		h := &host{name: name}
		err := in.inspectHost(ctx, h, &user)
		if ssh, ok := errors.AsType[*via.Error](err); ok && ssh.OldKey.Name != "" {
			changed = append(changed, ssh.OldKey)
		} else if err != nil {
			failures = append(failures, onHost(h, err))
		}
		if ctx.Err() != nil || errors.Is(err, errPassword) {
			break
		}
	}
	if len(changed) > 0 {
		failures = append(failures, changedKeys(slices.Compact(changed))) // all may fail at the same jump host
	}
	return in.unchanged(failures)
}

// logIn opens the session of a host, through the fleet's ssh host if there is one.
func (in *installer) logIn(ctx context.Context, host string) (*shell, error) {
	how, tunnel := "", in.Laptop.Fleet.Tunnel()
	if tunnel != nil {
		how = ", with " + tunnel.Host() + " as the jump host (-J)"
	}
	tmp, _ := in.Getenv("TMPDIR")
	s, err := connect(ctx, via.Config{Host: host, Environ: in.Environ, TempDir: tmp}, tunnel)
	failed, ofSSH := errors.AsType[*via.Error](err)
	switch {
	case err == nil:
		return s, nil
	case ofSSH && (failed.Host != host || failed.OldKey.Name != ""):
		return nil, exit.Of(err)
	case ofSSH:
		err = errors.New(output.OneLine(failed.Detail))
	case errors.As(err, new(via.NotOpenedError)):
		return nil, exit.Fail(tunnel.Host()+" cannot connect to it: "+output.OneLine(err.Error()), "check the board's "+
			"name or address at the site, that it is switched on, and that it accepts ssh. Then run this command again")
	}
	return nil, exit.New(exit.Failed, fmt.Errorf("cannot log in: %w", err), "log in once with ssh yourself"+how+", which "+
		"also lets you accept the host's key or change an expired password. Then run this command again")
}

// changedKeys is the one failure for all hosts that no longer show the keys that ssh has stored for them.
func changedKeys(keys []via.OldKey) error {
	var names []string
	for _, key := range keys {
		names = append(names, key.Name)
	}
	return exit.Fail("ssh refuses to log in, because the host key has changed on "+strings.Join(names, ", "),
		exit.ChangedKeys(keys...))
}

// meetFleet lets this computer remember the ssh host and the boards' addresses, which mDNS cannot find from here.
func (in *installer) meetFleet(ctx context.Context) {
	fleet := in.Laptop.Fleet
	if fleet.Via() == "" {
		return
	}
	for _, h := range in.hosts {
		if s := h.facts.status; s != nil && s.Board.Address != nil {
			fleet.Suggest(*s.Board.Address)
		}
	}
	if _, err := fleet.Directory(ctx); err != nil {
		in.Note("warning: other commands cannot reach the fleet yet: " + output.OneLine(err.Error()))
	}
}

func (in *installer) inspectHost(ctx context.Context, h *host, user *sudoer) (err error) {
	if h.shell, err = in.logIn(ctx, h.name); err != nil {
		return err
	}
	in.hosts = append(in.hosts, h)
	if h.sudo, err = user.becomeRoot(ctx, h.shell, h.name); err != nil {
		return err
	}
	said, err := h.shell.run(ctx, "facts")
	if err != nil {
		return err
	}
	h.facts = parseFacts(said)
	if h.facts.hasProfile {
		status, errStatus := h.shell.run(ctx, "status")
		settings, errSettings := h.shell.run(ctx, "settings")
		if err := cmp.Or(errStatus, errSettings); err != nil {
			return err
		}
		h.facts.status = parseStatus(status)
		h.facts.profile = parseSettings(settings, in.Laptop.Profile)
	}
	if h.facts.inCluster() && checkFleet(h.facts, in.Laptop.Profile) == nil {
		provision.SawCluster(in.App)
	}
	for _, other := range in.hosts {
		if other != h && h.facts.boot != "" && other.facts.boot == h.facts.boot {
			return refuse(problem.HostNamedTwice.Remedy(), "this is the same board as %s", other.name)
		}
	}
	if err := checkSystem(h.facts, in.Laptop.Profile); err != nil {
		return err
	}
	if said, err = h.shell.run(ctx, ports.Script); err != nil {
		return fmt.Errorf("cannot check whether the profile's ports are free: %w", err)
	}
	h.listeners = ports.Parse(said)
	if said, err = h.shell.run(ctx, "default_passwords"); err != nil {
		return fmt.Errorf("cannot check for default passwords: %w", err)
	}
	return checkPasswords(strings.Fields(output.Printable(said)))
}

// findFleet prefers what the hosts show, because this computer may reach the boards only through ssh.
func (in *installer) findFleet(ctx context.Context) (provision.Fleet, error) {
	var all []facts
	for _, h := range in.hosts {
		all = append(all, h.facts)
	}
	shown, current := evidence(all)
	if current {
		return shown, nil
	}
	asked, err := provision.AskFleet(ctx, in.App)
	if shown.HasCluster && !asked.HasCluster {
		return shown, nil
	}
	return asked, err
}

// plan decides the work of each host, and returns the text that describes it.
func (in *installer) plan(ctx context.Context) (*provision.Plan, string, error) {
	fleet, err := in.findFleet(ctx)
	if err != nil {
		return nil, "", err
	}
	plan, err := provision.NewPlan(in.App, in.Options.Options, fleet)
	if err != nil {
		return nil, "", err
	}
	fleetVersion := ""
	if fleet.Answered {
		fleetVersion = fleet.Version
	}
	var failures []error
	var lines, warnings []string
	for _, h := range in.hosts {
		offer, err := plan.Package(h.facts.arch)
		if h.work, err = planWork(h.facts, offer, err, fleetVersion); err == nil {
			err = cmp.Or(checkPorts(h.facts, h.work, plan.Profile, h.listeners), in.planSetup(h))
		}
		if err != nil {
			failures = append(failures, onHost(h, err))
		}
		lines = append(lines, "  "+h.name+": "+describe(h.facts, h.work))
		for _, caution := range cautions(h.facts, offer) {
			warnings = append(warnings, h.name+": "+caution)
		}
	}
	if plan.MayBootstrap {
		if caution, err := checkCount(len(in.hosts), plan.Profile); err != nil {
			failures = append(failures, err)
		} else if caution != "" {
			warnings = append(warnings, caution)
		}
	}
	if err := in.unchanged(failures); err != nil {
		return nil, "", err
	}
	if slices.ContainsFunc(in.hosts, func(h *host) bool { return h.work.join }) {
		lines = append(lines, plan.Notes...)
		if !fleet.Answered && !plan.MayBootstrap {
			lines = append(lines, "If this computer reaches the fleet only through ssh, also name a host that "+
				"belongs to it.")
		}
	}
	if in.recorded != "" && in.Application != in.recorded {
		warnings = append(warnings, fmt.Sprintf("earlier boards set up %s. These hosts and later boards will set up %s "+
			"instead", in.recorded, in.Application))
	}
	for _, warning := range warnings {
		in.Note("warning: " + warning)
	}
	return plan, strings.Join(lines, "\n"), nil
}

// keepPackages comes before the installation, because a repeated command skips the hosts that have their package.
func (in *installer) keepPackages(plan *provision.Plan) {
	kept := map[provision.Package]bool{}
	for _, h := range in.hosts {
		if !h.work.installs() || kept[h.work.install] {
			continue
		}
		kept[h.work.install] = true
		if err := plan.Keep(h.work.install); err != nil {
			in.Note("warning: cannot keep a copy of the package, so the first upgrade will need --from: " + err.Error())
		}
	}
}

func (in *installer) install(ctx context.Context, h *host) error {
	if !h.work.installs() {
		return nil
	}
	p := h.work.install
	in.say(h, h.name+": installing Muster "+p.Version)
	file, err := regular.Open(p.File)
	if err != nil {
		return err
	}
	defer file.Close()
	version := quote.Shell(p.Version)
	_, err = h.shell.feed(ctx, "receive "+version+" "+p.SHA256, p.Size, func(w io.Writer) error {
		_, err := io.CopyN(w, file, p.Size)
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot copy the package: %w", err)
	}
	deadline := time.Now().Add(lockPatience)
	for range poll.Every(ctx, lockRetry) {
		_, err = h.shell.run(ctx, "install_package "+version)
		if err == nil || !strings.Contains(err.Error(), " locked by ") || time.Now().After(deadline) {
			break
		}
		in.say(h, h.name+": waiting for another program that is installing packages, such as unattended-upgrades")
	}
	if err != nil {
		return fmt.Errorf("cannot install the package: %w", err)
	}
	return ctx.Err()
}

// join does not wait for a role, because the first host cannot get one before the others have joined.
func (in *installer) join(ctx context.Context, h *host, plan *provision.Plan) error {
	if h.work.start {
		if _, err := h.shell.run(ctx, "start_service"); err != nil {
			return fmt.Errorf("cannot start the service: %w", err)
		}
	}
	if !h.work.join {
		return nil
	}
	profile := string(plan.ProfileText())
	warnings, err := h.feedSecret(ctx, fmt.Sprint("join_fleet ", len(profile)), profile)
	if err != nil {
		return h.joinFailure(err)
	}
	in.printing.Lock()
	for _, line := range h.lines(warnings) {
		fmt.Fprintln(in.Stderr, output.Printable(line))
	}
	in.printing.Unlock()
	name, err := h.shell.run(ctx, "uname -n")
	switch name = output.OneLine(name); {
	case err != nil:
		return err
	case name != h.facts.hostname:
		in.say(h, h.name+": its host name is now "+name)
	case plan.Profile.Hostname != "":
		in.say(h, fmt.Sprintf("%s: it keeps its host name %s, because the pattern %s replaces only an image's default name",
			h.name, name, plan.Profile.Hostname))
	}
	return nil
}

// lines returns what a program has printed on the host, with the host's name before each line.
func (h *host) lines(said string) (lines []string) {
	for line := range strings.Lines(strings.TrimSpace(said)) {
		lines = append(lines, h.name+": "+strings.TrimSuffix(line, "\n"))
	}
	return lines
}

// joinFailure passes on the exit code and the messages of a join that has failed on the host.
func (h *host) joinFailure(err error) error {
	failed, ok := errors.AsType[*scriptError](err)
	if !ok || failed.code >= len(exit.Meanings) || strings.TrimSpace(failed.said) == "" {
		return fmt.Errorf("cannot join: %w", err)
	}
	f := exit.New(failed.code, errors.New("cannot join, for the reason above"), problem.HostDidNotJoin.Remedy())
	f.Lines = h.lines(failed.said)
	return f
}

// say prints a line of progress, unless it repeats the host's last one.
func (in *installer) say(h *host, text string) {
	in.printing.Lock()
	defer in.printing.Unlock()
	if text != h.said {
		h.said = text
		in.progress(text)
	}
}

// each does a step on all hosts at once.
func (in *installer) each(ctx context.Context, step func(*host) error) error {
	failures := make([]error, len(in.hosts))
	var all sync.WaitGroup
	for i, h := range in.hosts {
		all.Go(func() {
			if err := step(h); err != nil {
				failures[i] = onHost(h, err)
			}
		})
	}
	all.Wait()
	if ctx.Err() != nil {
		return ctx.Err() // the hosts have failed only because of that
	}
	return in.report(slices.DeleteFunc(failures, func(err error) bool { return err == nil }))
}

func (in *installer) disconnect() {
	_ = in.each(context.Background(), func(h *host) error {
		h.shell.close()
		return nil
	})
}

// onHost adds the host's name to a failure, and a hint if it has none.
func onHost(h *host, err error) error {
	f, ok := errors.AsType[*exit.Failure](err)
	if !ok {
		f = exit.New(exit.Failed, err, againHint)
	}
	return exit.On(h.name, f)
}

// unchanged is report for the failures of the checks.
func (in *installer) unchanged(failures []error) error {
	if len(failures) > 0 {
		_ = in.Println("No host was changed.")
	}
	return in.report(failures)
}

// report prints each failure with its own hint. It leaves the last one to the caller, with the highest exit code.
func (in *installer) report(failures []error) error {
	code := 0
	for i, err := range failures {
		f := exit.Of(err)
		code = max(code, f.Code)
		if i == len(failures)-1 {
			f.Code = code
			return f
		}
		f.What = "install"
		f.Print(in.Stderr, in.Reader())
	}
	return nil
}
