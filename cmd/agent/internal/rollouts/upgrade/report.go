package upgrade

import (
	"cmp"
	"context"
	"errors"
	"os"
	"syscall"

	"muster/agent/statedir"
)

// report writes the failure into the journal of an agent that does not answer. The old agent then spreads it from its
// first moment, even if its version takes no report outside a trial. Installing the old package starts the service.
func (r *Runner) report(ctx context.Context, n Note) error {
	r.keepLog(ctx)
	// An agent that hangs would hold up its stop for over a minute.
	_, _ = output(ctx, "systemctl", "kill", "--signal=KILL", "muster.service")
	if _, err := output(ctx, "systemctl", "stop", "muster.service"); err != nil {
		return err
	}
	host, _ := os.Hostname()
	return asOwnerOf(r.StateDir, func() error {
		record, err := statedir.RolloutOf(r.StateDir)
		if err != nil {
			return err
		}
		record.Journal = record.Journal.WithBadPackage(n.Attempt.Change, cmp.Or(n.Board, host, "a board"),
			n.Attempt.ID, n.reason())
		return statedir.KeepRolloutIn(r.StateDir, record)
	})
}

// asOwnerOf works without root's rights, so that no link in the agent's directory can lead to root's files.
func asOwnerOf(dir string, work func() error) error {
	var owner syscall.Stat_t
	if err := syscall.Stat(dir, &owner); err != nil {
		return err
	}
	uid, gid := os.Geteuid(), os.Getegid()
	err := errors.Join(syscall.Setegid(int(owner.Gid)), syscall.Seteuid(int(owner.Uid)))
	if err == nil {
		err = work()
	}
	return errors.Join(err, syscall.Seteuid(uid), syscall.Setegid(gid))
}
