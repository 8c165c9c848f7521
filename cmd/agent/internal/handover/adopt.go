// Package handover moves an etcd member between a plain etcd server and the agent, so that a cluster can start or stop
// using Muster and keep its data. It holds the steps of "agent adopt", "agent adopt --undo" and "agent eject".
package handover

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"muster/agent/adopting"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/exit"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wholefile"
	"muster/profiles"
)

// Adoption is one run of "agent adopt": FindServer, Judge and TakeOver, or the steps of undo.go.
type Adoption struct {
	ConfigDir, StateDir string
	Profile             string // the file
	Data                string // the member's directory; "": that of the one running server
	Snapshot            string // where to save one first; "": nowhere
	Variables           string // the service's file of variables
	NoStart             bool
	Globals             string // the global flags that were given, as they are repeated in a printed command
	Reader              etcd.Subprocess
	Place               func(configDir, stateDir, file string) (bool, error)
	Facts               adopting.Facts // set by Judge

	server     adopting.Server
	unfinished *adopting.Journal // of an earlier run that was interrupted; nil: none
}

// resume is the command that finishes an adoption with the profile in that file.
func (a *Adoption) resume(profile string) string {
	command := "agent adopt --profile " + quote.Shell(profile) + " --yes" + a.Globals
	if a.NoStart {
		command += " --no-start"
	}
	return command
}

func (a *Adoption) undoCommand() string { return "agent adopt --undo --yes" + a.Globals }

// FoundsNothing reports whether an agent can run here without founding a cluster beside the old server.
func (a *Adoption) FoundsNothing() bool {
	_, unfinished := statedir.Adopting(a.StateDir)
	return unfinished || !a.hasProfile()
}

func (a *Adoption) hasProfile() bool { return wholefile.Exists(placing.ProfilePath(a.ConfigDir)) }

// FindServer chooses the server that the owner means. handedOver says that an agent has its data already.
func (a *Adoption) FindServer() (handedOver bool, err error) {
	running, err := adopting.Running("/proc")
	if err != nil {
		return false, err
	}
	last, err := adopting.ReadJournal(a.ConfigDir)
	if err != nil {
		return false, err
	}
	data := a.Data
	if data != "" {
		if data, err = filepath.Abs(data); err != nil {
			return false, err
		}
	}
	_, unfinished := statedir.Adopting(a.StateDir)
	if last != nil && unfinished {
		if data != "" && !last.Server.Uses(data) {
			return false, exit.Refuse("the adoption of the member in "+last.Server.Data+" is not finished",
				problem.AdoptUnfinished.Remedy(a.undoCommand()))
		}
		a.unfinished, a.server = last, last.Server
		a.server.PID = 0
		for _, s := range running {
			if s.Uses(last.Server.Data) {
				a.server = s
			}
		}
		return false, nil
	}
	if last != nil && last.Fenced() && (data == "" && len(running) == 0 || last.Server.Uses(data)) {
		if at, err := statedir.MemberData(a.StateDir); err != nil || at != "" {
			a.server = last.Server
			return err == nil, err
		}
	}
	a.server, err = chosenServer(running, data)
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
		return adopting.Server{}, exit.Fail("no etcd server is running on this board",
			"start etcd, or give its data directory with --data-dir. To add a board that has no etcd member, run "+
				`"agent join --profile FILE"`)
	case len(running) == 1:
		return running[0], nil
	}
	return adopting.Server{}, exit.Usage("run the command again, and choose one with --data-dir",
		"%d etcd servers are running on this board, with data in %s", len(running), strings.Join(dirs, " and "))
}

// roomBeside is what the agent needs on its disk beyond the database: two files of the log, and its own files.
const roomBeside = 24 << 20

// Judge fails with the reason if the agent cannot go on with the member. It calls saved once Snapshot is written.
func (a *Adoption) Judge(ctx context.Context, p *profiles.Profile, saved func()) (err error) {
	a.server = a.server.InFleet(a.StateDir, p)
	a.Facts, err = adopting.Inspect(ctx, a.server, a.unfinished, a.Reader)
	if unfit, is := errors.AsType[*adopting.Unfit](err); is {
		return exit.New(exit.Refused, unfit, unfit.Hint)
	} else if err != nil {
		return err
	}
	f := a.Facts
	// Before the refusals: a cluster that cannot be adopted moves by its snapshot.
	if a.Snapshot != "" && !f.NeedsLogin {
		if f.Stopped || f.Begun {
			return exit.Usage("run the command without --snapshot", "--snapshot needs a running cluster")
		}
		if wholefile.Exists(a.Snapshot) {
			return exit.Usage("choose another name, or leave out --snapshot if that file is the snapshot you need",
				"%s already exists", quote.Text(a.Snapshot))
		}
		if err := adopting.SaveSnapshot(ctx, a.server, a.Snapshot); err != nil {
			return err
		}
		saved()
	}
	board, err := a.board(p)
	if err != nil {
		return err
	}
	a.Facts = f.On(ctx, board)
	if refusal := adopting.Problem(a.Facts, p); refusal.ID != "" {
		return exit.Decline(refusal)
	}
	// After an interruption a part of the copy may take up the room.
	if a.unfinished == nil {
		free, err := statedir.FreeSpace(a.StateDir)
		if err != nil {
			return err
		}
		if need := f.Size + roomBeside; free < need {
			return exit.Refuse(fmt.Sprintf("copying the data needs %d MiB in %s, but only %d MiB are free", need>>20+1,
				a.StateDir, free>>20), problem.AdoptNoRoom.Remedy())
		}
	}
	return nil
}

func (a *Adoption) lockStateDir() (*statedir.Dir, error) {
	d, err := statedir.Open(a.StateDir)
	if errors.Is(err, statedir.ErrInUse) {
		return nil, exit.Fail("an agent is already running on this board",
			`stop it with "agent service stop", then run the same command again`)
	}
	return d, err
}

// TakeOver ends the server when its cluster can do without it, and brings a copy of the data here. A failure while the
// old cluster is still whole takes everything back; a later one leaves the adoption unfinished.
func (a *Adoption) TakeOver(ctx context.Context, say func(string)) error {
	d, err := a.lockStateDir()
	if err != nil {
		return err
	}
	defer d.Close()
	journal, err := a.journalFor(ctx, d)
	if err != nil {
		return err
	}
	resume := a.resume(placing.ProfilePath(a.ConfigDir))
	// The journal comes before the profile, with which an agent could found a cluster.
	err = journal.Begin(a.ConfigDir, d, resume)
	if err == nil {
		_, err = a.Place(a.ConfigDir, a.StateDir, a.Profile)
	}
	if err == nil {
		say("If the adoption is interrupted, finish it with: " + resume)
		err = a.awaitOthers(ctx, say)
	}
	if err != nil && a.unfinished == nil {
		return a.abandon(d, journal, err)
	}
	if err == nil {
		say("Stopping the old etcd server and copying its data")
		// Other boards may rely on this one now, so it is too late to interrupt the adoption.
		err = adopting.TakeOver(context.WithoutCancel(ctx), d, journal.Server, journal.Cluster, false, a.Reader)
	}
	if err != nil {
		return exit.New(exit.Failed, err, "no data was lost, but this board's etcd member may be stopped. Fix the "+
			"cause, then run `"+resume+
			"`. As a last resort, if that fails on most boards, run `"+a.undoCommand()+
			"` on each board to roll back to the old cluster")
	}
	say("The old server's data is kept in " + quote.Text(journal.Server.Kept()))
	return nil
}

// journalFor refuses a state directory that is taken, and describes the adoption.
func (a *Adoption) journalFor(ctx context.Context, d *statedir.Dir) (*adopting.Journal, error) {
	if a.unfinished != nil && (a.server.PID == 0 || a.unfinished.Fenced()) {
		return a.unfinished, nil
	}
	hint := problem.SeeCluster.Remedy()
	if at, err := statedir.MemberData(a.StateDir); err != nil {
		return nil, err
	} else if at != "" {
		return nil, exit.Refuse("the agent on this board already has the data of an etcd member, so it cannot adopt another",
			hint)
	}
	if known, err := d.Founding(); err == nil && known.Record.Chosen != nil &&
		bootstrap.FormatID(known.Record.Chosen.ClusterID()) != a.Facts.Cluster {
		return nil, exit.Refuse("this board belongs to a fleet that runs a different etcd cluster, so it cannot "+
			"adopt this member", hint)
	}
	hadProfile := a.hasProfile()
	if a.unfinished != nil {
		hadProfile = a.unfinished.HadProfile
	}
	return adopting.NewJournal(ctx, a.server, a.Facts, hadProfile)
}

// awaitOthers returns when this board may end its server.
func (a *Adoption) awaitOthers(ctx context.Context, say func(string)) error {
	switch f := a.Facts; {
	case f.Stopped || f.Begun:
		return nil
	case adopting.Together(f):
		return adopting.Meet(ctx, a.server, f, func(missing []string) {
			say("Waiting for you to run the same command on the boards of " + quote.Text(strings.Join(missing, ", ")))
		})
	default:
		return adopting.AwaitRestartLock(ctx, a.server, f, func() {
			say("Waiting for another board to finish its adoption or restart. This command then continues automatically")
		})
	}
}

// abandon takes back an adoption that has not touched the old server, and returns why with a hint.
func (a *Adoption) abandon(d *statedir.Dir, journal *adopting.Journal, why error) error {
	err := a.removePlacedProfile(journal)
	if err == nil {
		err = journal.Abandon(a.ConfigDir, d)
	}
	if err != nil {
		return exit.New(exit.Failed, errors.Join(why, err),
			"the old server was not touched. Run `"+a.undoCommand()+"` to clean up after this attempt")
	}
	f := exit.Of(why)
	if f.Code != exit.Failed {
		return why // the profile does not fit this board
	}
	return exit.New(exit.Failed, why, "the old server was not touched. To try again, run `"+a.resume(a.Profile)+"`")
}

// removePlacedProfile removes the profile if the adoption brought it: an agent would found another cluster with it.
func (a *Adoption) removePlacedProfile(journal *adopting.Journal) error {
	if journal.HadProfile || !a.hasProfile() {
		return nil
	}
	return durable.Remove(placing.ProfilePath(a.ConfigDir))
}

// Finish ends the adoption, unless err says that the agent has not found its place.
func (a *Adoption) Finish(err error) error {
	if err == nil {
		return adopting.RemoveJournal(a.ConfigDir)
	}
	return exit.New(exit.Of(err).Code, errors.New(err.Error()),
		"the agent has already taken over the member. To finish, run `"+a.resume(placing.ProfilePath(a.ConfigDir))+
			"` on this board and on the boards of the other members. If the adoption cannot be finished, run `"+
			a.undoCommand()+
			"` on each board to roll back to the old cluster")
}
