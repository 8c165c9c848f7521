package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/adopting"
	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/output"
	"muster/internal/quote"
	"muster/profiles"
)

type adoptOptions struct {
	join     joinOptions
	data     string
	snapshot string
	check    bool
	undo     bool
	yes      bool
	noStart  bool
	globals  string // the global flags that were given, as they are repeated in a printed command
}

func (a *app) adoptVerb() *cobra.Command {
	var o adoptOptions
	cmd := &cobra.Command{
		Use:   "adopt {--profile FILE | --undo}",
		Short: "Take over this board's member of a manually set up etcd cluster",
		Long: `Takes over a running etcd cluster that was set up by hand, without moving any
data over the network. Keys, revisions, leases, users and all IDs stay as they
are. Run it on the board of every member.

From etcd 3.6.11 on, adopt one board after the other; the cluster keeps working.
Older members must all change at the same time: start this command on every
board, and it waits until all are ready. Writes then pause while each board
copies its database.

The command stops the etcd server on this board, keeps it from starting again,
copies its data to /var/lib/muster and starts the agent. The members must speak
http, so the profile needs "tls: false" at first.

After a failure or a power cut, the same command finishes the adoption. --undo
goes back to the old server instead, unless the adopted cluster has made
progress since.`,
		Example: `  agent adopt --profile lab.yaml --check      can this cluster be adopted?
  agent adopt --profile lab.yaml              on every board
  agent adopt --profile lab.yaml --data-dir /home/pi/data.etcd      a member that is stopped
  agent adopt --undo                          back to the old server, after a failure`,
		GroupID: groupStart,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.validate(cmd); err != nil {
				return err
			}
			if !o.check {
				if err := a.canConfirm(o.yes); err != nil {
					return err
				}
			}
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			if o.undo {
				return a.undoAdoption(ctx, o)
			}
			return a.adopt(ctx, o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.join.profile, "profile", "", "the fleet's profile, the same `FILE` on every board")
	f.StringVar(&o.data, "data-dir", "", "the data `DIR` of the member, if it is stopped or if several run here")
	f.StringVar(&o.snapshot, "snapshot", "", "first save a snapshot of the running cluster as `FILE`")
	f.BoolVar(&o.check, "check", false, "only check whether the member can be adopted")
	f.BoolVar(&o.undo, "undo", false, "go back to the old server after an adoption that did not finish")
	f.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	f.DurationVar(&o.join.timeout, "timeout", 5*time.Minute, "how long to wait for a role after the adoption")
	f.BoolVar(&o.noStart, "no-start", false, "take the data over and start nothing")
	_ = f.MarkHidden("no-start")
	return cmd
}

func (o *adoptOptions) validate(cmd *cobra.Command) error {
	for _, name := range []string{"state-dir", "config-dir", "run-dir"} {
		if flag := cmd.Flags().Lookup(name); flag != nil && flag.Changed {
			o.globals += " --" + name + " " + quote.Shell(flag.Value.String())
		}
	}
	if !o.undo {
		return o.join.check(cmd)
	}
	if o.data != "" || o.snapshot != "" {
		return usage("leave it out", "--undo takes neither --data-dir nor --snapshot")
	}
	return nil
}

// resume is the command that finishes an adoption with the profile in that file.
func (o adoptOptions) resume(profile string) string {
	command := "agent adopt --profile " + quote.Shell(profile) + " --yes" + o.globals
	if o.noStart {
		command += " --no-start"
	}
	return command
}

func (o adoptOptions) undoCommand() string { return "agent adopt --undo --yes" + o.globals }

// adoption is one run of the command.
type adoption struct {
	adoptOptions
	server     adopting.Server
	facts      adopting.Facts
	unfinished *adopting.Journal // of an earlier run that was interrupted; nil: none
	reader     etcd.Apart
}

func (a *app) adopt(ctx context.Context, o adoptOptions) error {
	p, err := loadProfile(o.join.profile)
	if err != nil {
		return err
	}
	if err := a.needRootToAdopt("--profile " + quote.Shell(o.join.profile)); err != nil {
		return err
	}
	job := adoption{adoptOptions: o}
	if job.reader, err = a.databaseReader(); err != nil {
		return err
	}
	handedOver, err := a.findServer(&job)
	if err != nil {
		return err
	}
	if handedOver {
		fmt.Fprintln(a.stdout, "the member on this board was taken over already")
		return a.startAdopted(ctx, job)
	}
	if err := a.judgeAdoption(ctx, &job, p); err != nil {
		return err
	}
	if o.check {
		fmt.Fprintln(a.stdout, "it can be adopted: the same command without --check does it")
		return nil
	}
	if !o.noStart {
		// Without a service nothing could go on with the member.
		if _, err := a.serviceThere(ctx); err != nil {
			return err
		}
	}
	if err := a.confirm(ctx, o.yes, "The agent takes over the member on this board."); err != nil {
		return err
	}
	stopped, err := a.stopIdle(ctx)
	if err != nil {
		return err
	}
	if err := a.takeOver(ctx, job); err != nil {
		if stopped && a.foundsNothing() {
			err = errors.Join(err, a.service.enableStart(context.WithoutCancel(ctx), false))
		}
		return err
	}
	return a.startAdopted(ctx, job)
}

func (a *app) needRootToAdopt(flags string) error {
	if a.service.isRoot() {
		return nil
	}
	return &failure{code: exitFailed, err: errors.New("only root may take a member over"),
		hint: "sudo agent adopt " + flags}
}

// foundsNothing reports whether an agent can run here without founding a cluster beside the old server.
func (a *app) foundsNothing() bool {
	_, unfinished := statedir.Adopting(a.global.stateDir)
	return unfinished || !a.hasProfile()
}

func (a *app) hasProfile() bool {
	_, err := os.Lstat(placing.ProfilePath(a.global.configDir))
	return !errors.Is(err, fs.ErrNotExist)
}

// findServer chooses the server that the owner means. handedOver says that an agent has its data already.
func (a *app) findServer(job *adoption) (handedOver bool, err error) {
	running, err := adopting.Running("/proc")
	if err != nil {
		return false, err
	}
	last, err := adopting.ReadJournal(a.global.configDir)
	if err != nil {
		return false, err
	}
	data := job.data
	if data != "" {
		if data, err = filepath.Abs(data); err != nil {
			return false, err
		}
	}
	_, unfinished := statedir.Adopting(a.global.stateDir)
	if last != nil && unfinished {
		if data != "" && !last.Server.Uses(data) {
			return false, &failure{code: exitRefused,
				err:  fmt.Errorf("the adoption of the member in %s is not finished", last.Server.Data),
				hint: "leave --data-dir out to finish it, or run `" + job.undoCommand() + "`"}
		}
		job.unfinished, job.server = last, last.Server
		job.server.PID = 0
		for _, s := range running {
			if s.Uses(last.Server.Data) {
				job.server = s
			}
		}
		return false, nil
	}
	if last != nil && last.Fenced() && (data == "" && len(running) == 0 || last.Server.Uses(data)) {
		if at, err := statedir.MemberData(a.global.stateDir); err != nil || at != "" {
			job.server = last.Server
			return err == nil, err
		}
	}
	job.server, err = chosenServer(running, data)
	return false, err
}

func chosenServer(running []adopting.Server, data string) (adopting.Server, error) {
	var dirs []string
	for _, s := range running {
		if data != "" && s.Uses(data) {
			return s, nil
		}
		dirs = append(dirs, s.Data)
	}
	switch {
	case data != "":
		return adopting.Server{Data: data}, nil
	case len(running) == 0:
		return adopting.Server{}, &failure{code: exitFailed, err: errors.New("no etcd server runs on this board"),
			hint: "start it, or name its data directory with --data-dir; a board without a member joins with " +
				"\"agent join --profile FILE\""}
	case len(running) == 1:
		return running[0], nil
	}
	return adopting.Server{}, usage("choose one with --data-dir", "%d etcd servers run here, with data in %s",
		len(running), strings.Join(dirs, " and "))
}

// roomBeside is what the agent needs on its disk beyond the database: two files of the log, and its own files.
const roomBeside = 24 << 20

// judgeAdoption prints what there is to adopt, and fails with the reason if the agent cannot go on with it.
func (a *app) judgeAdoption(ctx context.Context, job *adoption, p *profiles.Profile) (err error) {
	refused := func(why, hint string) error { return &failure{code: exitRefused, err: errors.New(why), hint: hint} }
	job.server = job.server.InFleet(a.global.stateDir, p)
	job.facts, err = adopting.Survey(ctx, job.server, job.unfinished, job.reader)
	if unfit, is := errors.AsType[*adopting.Unfit](err); is {
		return refused(unfit.Why, unfit.Hint)
	} else if err != nil {
		return err
	}
	f := job.facts
	// Before the refusals: a cluster that cannot be adopted moves by its snapshot.
	if job.snapshot != "" && !f.NeedsLogin {
		if f.Stopped || f.Begun {
			return usage("leave it out", "--snapshot needs a cluster that runs")
		}
		if err := adopting.SaveSnapshot(ctx, job.server, job.snapshot); err != nil {
			return err
		}
		fmt.Fprintln(a.stdout, "snapshot saved as", quote.Text(job.snapshot))
	}
	if why, hint := adopting.Refusal(f, p); why != "" {
		return refused(why, hint)
	}
	// After an interruption a part of the copy may take up the room.
	if job.unfinished == nil {
		free, err := statedir.FreeSpace(a.global.stateDir)
		if err != nil {
			return err
		}
		if need := f.Size + roomBeside; free < need {
			return refused(fmt.Sprintf("the copy of the data needs %d MiB in %s, and %d MiB are free", need>>20+1,
				a.global.stateDir, free>>20), "make room there; the old server's data stays until you delete it")
		}
	}
	fmt.Fprint(a.stdout, adoptionText(f, p))
	return nil
}

func adoptionText(f adopting.Facts, p *profiles.Profile) string {
	var b strings.Builder
	line := func(format string, args ...any) { b.WriteString(quote.Text(fmt.Sprintf(format, args...)) + "\n") }
	line("cluster %s, data in %s", f.Cluster, f.Server.Data)
	for _, m := range f.Members {
		here := ""
		if m.ID == f.Own {
			here = ", on this board"
		}
		version := "not asked"
		if said, ok := f.Said[m.ID]; ok {
			version = "etcd " + said.Version
		}
		line("  member %s at %s, %s%s", output.OrDash(m.Name), strings.Join(m.PeerURLs, ", "), version, here)
	}
	if f.Begun {
		line("the adoption of this cluster has begun, and is finished on this board now")
		return b.String()
	}
	for _, note := range adopting.Notes(f, p) {
		line("note: %s", note)
	}
	if !f.Stopped && adopting.Together(f) {
		line("members with etcd before 3.6.11 are adopted all at the same time: run this command on each of their boards")
	}
	return b.String()
}

// stopIdle stops the service that the package has started. It would found another cluster as soon as it had a profile.
func (a *app) stopIdle(ctx context.Context) (stopped bool, err error) {
	service, err := a.service.serves(ctx, control.SocketPath(a.global.runDir))
	if err != nil || !service {
		return false, nil // nothing answers, or an agent that is not a service: the lock tells
	}
	s, err := a.client().Status(ctx)
	if err != nil {
		return false, err
	}
	if s.Cluster.Founded {
		return false, &failure{code: exitRefused,
			err:  fmt.Errorf("this board belongs to fleet %s, which has a cluster already", s.Fleet.Cluster),
			hint: `"agent status" shows it`}
	}
	return true, a.service.stop(ctx)
}

func (a *app) lockStateDir() (*statedir.Dir, error) {
	d, err := statedir.Open(a.global.stateDir)
	if errors.Is(err, statedir.ErrInUse) {
		return nil, &failure{code: exitFailed, err: errors.New("an agent runs on this board already"),
			hint: `stop it with "agent service stop", then run the same command again`}
	}
	return d, err
}

// takeOver ends the server when its cluster can do without it, and brings a copy of the data here. A failure while the
// old cluster is still whole takes everything back; a later one leaves the adoption unfinished.
func (a *app) takeOver(ctx context.Context, job adoption) error {
	d, err := a.lockStateDir()
	if err != nil {
		return err
	}
	defer d.Close()
	journal, err := a.journalFor(ctx, d, job)
	if err != nil {
		return err
	}
	resume, say := job.resume(placing.ProfilePath(a.global.configDir)), a.progressLines()
	// The journal comes before the profile, with which an agent could found a cluster.
	err = journal.Begin(a.global.configDir, d, resume)
	if err == nil {
		_, err = a.place(a.global.configDir, a.global.stateDir, job.join.profile)
	}
	if err == nil {
		say("after an interruption, this finishes the adoption: " + resume)
		err = awaitOthers(ctx, job, say)
	}
	if err != nil && job.unfinished == nil {
		return a.abandon(d, journal, job, err)
	}
	if err == nil {
		say("ending the etcd server and taking its data over")
		// Other boards may rely on this one now: an order to stop comes too late.
		err = adopting.TakeOver(context.WithoutCancel(ctx), d, journal.Server, journal.Cluster, false, job.reader)
	}
	if err != nil {
		return &failure{code: exitFailed, err: err, hint: "no data is lost; once the cause is gone, run `" + resume +
			"`; if it fails on most boards, `" + job.undoCommand() + "` on each goes back to the old cluster"}
	}
	say("the old server's data stays in " + quote.Text(journal.Server.Kept()))
	return nil
}

// journalFor refuses a state directory that is taken, and describes the adoption.
func (a *app) journalFor(ctx context.Context, d *statedir.Dir, job adoption) (*adopting.Journal, error) {
	if job.unfinished != nil && (job.server.PID == 0 || job.unfinished.Fenced()) {
		return job.unfinished, nil
	}
	taken := func(why string) error {
		return &failure{code: exitRefused, err: errors.New(why), hint: `"agent status" shows which cluster that is`}
	}
	if at, err := statedir.MemberData(a.global.stateDir); err != nil {
		return nil, err
	} else if at != "" {
		return nil, taken("the agent on this board has data of a member already")
	}
	if known, err := d.Founding(); err == nil && known.Record.Chosen != nil &&
		bootstrap.FormatID(known.Record.Chosen.ClusterID()) != job.facts.Cluster {
		return nil, taken("this board belongs to a fleet that has another cluster")
	}
	hadProfile := a.hasProfile()
	if job.unfinished != nil {
		hadProfile = job.unfinished.HadProfile
	}
	return adopting.NewJournal(ctx, job.server, job.facts, hadProfile)
}

// awaitOthers returns when this board may end its server.
func awaitOthers(ctx context.Context, job adoption, say func(string)) error {
	switch f := job.facts; {
	case f.Stopped || f.Begun:
		return nil
	case adopting.Together(f):
		return adopting.Meet(ctx, job.server, f, func(missing []string) {
			say("waiting for the same command on the boards of " + quote.Text(strings.Join(missing, ", ")))
		})
	default:
		return adopting.AwaitTurn(ctx, job.server, f, func() { say("waiting until another board is done") })
	}
}

// abandon takes back an adoption that has not touched the old server, and returns why with a hint.
func (a *app) abandon(d *statedir.Dir, journal *adopting.Journal, job adoption, why error) error {
	err := a.removePlacedProfile(journal)
	if err == nil {
		err = journal.Abandon(a.global.configDir, d)
	}
	if err != nil {
		return &failure{code: exitFailed, err: errors.Join(why, err),
			hint: "the old server was not touched; `" + job.undoCommand() + "` removes what is left of this attempt"}
	}
	f := asFailure("", why, true)
	if f.code != exitFailed {
		return why // the profile does not fit this board
	}
	return &failure{code: exitFailed, err: why,
		hint: "the old server was not touched; to try again, run `" + job.resume(job.join.profile) + "`"}
}

// removePlacedProfile removes the profile if the adoption brought it: an agent would found another cluster with it.
func (a *app) removePlacedProfile(journal *adopting.Journal) error {
	if journal.HadProfile || !a.hasProfile() {
		return nil
	}
	return errors.Join(os.Remove(placing.ProfilePath(a.global.configDir)), wholefile.SyncDir(a.global.configDir))
}

// startAdopted starts the agent on the data that was handed over, and waits until the board has its place.
func (a *app) startAdopted(ctx context.Context, job adoption) error {
	if job.noStart || job.check {
		return nil
	}
	// The old server has ended: an order to stop must not keep the agent from starting.
	err := a.join(context.WithoutCancel(ctx), job.join)
	if err == nil {
		return adopting.RemoveJournal(a.global.configDir)
	}
	return &failure{code: asFailure("", err, true).code, err: errors.New(err.Error()),
		hint: "the member was taken over; run `" + job.resume(placing.ProfilePath(a.global.configDir)) +
			"` here and on the boards of the other members, or `" + job.undoCommand() +
			"` on each to go back to the old cluster"}
}
