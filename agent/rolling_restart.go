package agent

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// restartLockTTL is how long the turn lasts unless it is given back: a restart of a slow
// board, and 1.5 of the longest election timeouts that a profile may ask for. A board
// that does not come back is missed by then, and as long as a member is missed nobody
// else goes.
const restartLockTTL = 75 * time.Second

// restart is what the agent knows of its own end.
type restart struct {
	wish     bootstrap.RestartWish
	lock     bootstrap.Turn
	over     bool      // the agent is to end now
	deadline time.Time // when a board that is stopped waits no longer; zero: it is not being stopped
}

// ask notes the wish to end and be restarted; the decision says when.
func (r *restart) ask(now time.Time, why string) {
	if r.wish.Since.IsZero() {
		r.wish = bootstrap.RestartWish{Since: now, Why: why}
	}
}

// beginShutdown notes that the process is being stopped and will exit within patience. over reports that
// it need not wait at all.
func (r *restart) beginShutdown(now time.Time, patience time.Duration) (over bool) {
	r.wish = bootstrap.RestartWish{Since: now, Why: "it is being stopped", Down: true}
	r.deadline = now.Add(patience)
	return patience == 0
}

// due reports whether the agent ends now.
func (r *restart) due(now time.Time) bool {
	return r.over || !r.deadline.IsZero() && !now.Before(r.deadline)
}

func takeRestartLock(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) (err error) {
	out.lockTTL, err = c.TakeTurn(ctx, out.action.Target, restartLockTTL)
	return err
}

func releaseRestartLock(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) error {
	had, err := c.ReleaseTurn(ctx, out.action.Target)
	out.idle = !had
	return err
}

// reasonToRestart is what the owner reads.
func reasonToRestart(version string) string {
	if w := replacedBinary(version); w != "" {
		return w
	}
	return "its service has to be restarted"
}

// replacedBinary says that this program is not the installed one any more, or "": after
// an upgrade the kernel says that its file is gone (proc_pid_exe(5)).
func replacedBinary(version string) string {
	if file, err := os.Readlink("/proc/self/exe"); err != nil || !strings.HasSuffix(file, " (deleted)") {
		return ""
	}
	return fmt.Sprintf("a different version is installed than the one running (%s)", version)
}
