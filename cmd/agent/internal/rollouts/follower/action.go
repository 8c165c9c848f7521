package follower

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"syscall"

	"muster/agent/placing"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/poll"
	"muster/internal/problem"
	"muster/internal/signed"
	"muster/internal/wholefile"
)

// Actor carries out a signed action for this board alone. It has its own files and its own unit, so an action and a
// waiting upgrade cannot displace each other.
type Actor struct {
	ConfigDir, RunDir string
	Boot              string // the ID of this boot
	// Do runs the action's local command, which passes its lines to progress.
	Do func(ctx context.Context, a signed.Action, progress func(line string)) error
}

// Run handles the agent's request, if there is one. The result goes into the record, where the agent finds it.
func (f Actor) Run(ctx context.Context) error {
	e, err := f.request(signed.ActionInboxName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	r := recorder{path: signed.ActionRecordPath(f.RunDir)}
	// Without its record, root could not tell a replay.
	if err := wholefile.ReadSealed(r.path, &r.ActionRecord); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w. This board cannot run signed commands until it has rebooted", err)
	}
	if r.Last.ID == e.ID() {
		return nil // the agent has repeated its request, and the result must stay
	}
	r.Last = signed.Outcome{ID: e.ID()}
	if err = f.act(ctx, e, &r); err != nil {
		failure := exit.Of(err)
		p := problem.Of(failure.Err)
		r.Last.Code, r.Last.Error, r.Last.Hint = failure.Code, p.Fault, p.Remedy.Steps.Union(failure.Hint.Steps)
	}
	r.Last.Ended = true
	return errors.Join(err, r.keep())
}

func (f Actor) act(ctx context.Context, e signed.Envelope, r *recorder) error {
	p, err := placing.ForRoot(f.ConfigDir, "owner_keys")
	if err != nil {
		return err
	}
	a, err := signed.VerifyAction(e, p.OwnerKeys, p.Cluster)
	if err != nil {
		return exit.OfRefusal(err, problem.Remedy{})
	}
	if refusal := r.Refusal(a, e.ID(), f.Boot); refusal.ID != "" {
		return exit.Decline(refusal)
	}
	// The action counts as used before it starts, so that it runs at most once even if this process is killed.
	r.Used = append(r.Used, e.ID())
	if err := r.keep(); err != nil {
		return err
	}
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	if a.Verb == signed.Reboot { // the other commands do not wait before they begin
		go f.whenWithdrawn(ctx, e, interrupt)
	}
	return blameDisk(f.Do(ctx, a, r.progress))
}

// blameDisk turns a write that the disk has refused into a refusal whose hint needs no login.
func blameDisk(err error) error {
	for errno, fault := range map[syscall.Errno]string{syscall.ENOSPC: "is full", syscall.EROFS: "is read-only"} {
		if errors.Is(err, errno) {
			return exit.Refuse("this board's disk "+fault+": "+err.Error(), problem.DiskStopsCommand.Remedy())
		}
	}
	return err
}

// whenWithdrawn does to the command what Ctrl-C would do on the board. Root may take the agent's word for that, because
// the agent could also have kept the action back.
func (f Actor) whenWithdrawn(ctx context.Context, e signed.Envelope, interrupt func()) {
	for range poll.Every(ctx, poll.Often) {
		if withdrawn, err := f.request(signed.ActionWithdrawnName); err == nil && withdrawn.ID() == e.ID() {
			interrupt()
		}
	}
}

func (f Actor) request(name string) (e signed.Envelope, err error) {
	in, err := openBelow(f.RunDir, name)
	if err != nil {
		return e, err
	}
	defer in.Close()
	text, err := io.ReadAll(io.LimitReader(in, maxRequest))
	if err != nil || wholefile.Unseal(text, &e) != nil {
		// The parser's words could quote a file that the agent may not read.
		return e, fmt.Errorf("%s is not a valid request from the agent, so it was not carried out", in.Name())
	}
	return e, nil
}

// recorder keeps root's record up to date while a command runs.
type recorder struct {
	signed.ActionRecord
	path string
}

func (r *recorder) keep() error {
	return wholefile.WriteSealed(wholefile.Reader{GID: -1, Mode: 0o644}, r.path, r.ActionRecord)
}

func (r *recorder) progress(line string) {
	r.Last.Progress = line
	_ = r.keep() // the command matters more than its progress
}
