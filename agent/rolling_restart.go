package agent

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/wholefile"
)

// restart tracks the agent's pending restart or shutdown.
type restart struct {
	request  bootstrap.RestartRequest
	lock     bootstrap.RestartLock
	over     bool      // the agent must exit now
	deadline time.Time // latest exit of a shutdown; zero: not shutting down
}

// ask requests a restart. Decide chooses the moment.
func (r *restart) ask(now time.Time, why string) {
	if r.request.Since.IsZero() {
		r.request = bootstrap.RestartRequest{Since: now, Why: why}
	}
}

// beginShutdown records that the process must exit within patience, and reports whether it must exit at once.
func (r *restart) beginShutdown(now time.Time, patience time.Duration) (over bool) {
	r.request = bootstrap.RestartRequest{Since: now, Why: "it is being stopped", Down: true}
	r.deadline = now.Add(patience)
	return patience == 0
}

// powersOff reports whether the unit's ExecStop= has found that the board is powering off.
func powersOff(runDir string) bool { return wholefile.Exists(filepath.Join(runDir, "poweroff")) }

// due reports whether the agent must exit now.
func (r *restart) due(now time.Time) bool {
	return r.over || !r.deadline.IsZero() && !now.Before(r.deadline)
}

func takeRestartLock(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList,
	out *outcome) (err error) {
	out.lockTTL, err = c.TakeRestartLock(ctx, out.action.Target, etcd.RestartLockTTL)
	return err
}

func releaseRestartLock(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) error {
	had, err := c.ReleaseRestartLock(ctx, out.action.Target)
	out.idle = !had
	return err
}

// reasonToRestart returns the reason shown to the owner.
func reasonToRestart(version string) string {
	if w := replacedBinary(version); w != "" {
		return w
	}
	return "a user or a program asked the service to restart"
}

// replacedBinary returns a message if the running binary is no longer the installed one, or else "". After an upgrade
// the kernel marks its path as deleted (proc_pid_exe(5)).
func replacedBinary(version string) string {
	if file, err := os.Readlink("/proc/self/exe"); err != nil || !strings.HasSuffix(file, " (deleted)") {
		return ""
	}
	return fmt.Sprintf("the installed version of Muster differs from the running version (%s)", version)
}
