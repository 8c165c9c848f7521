package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"muster/agent"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/host"
	"muster/internal/linux"
)

// becomeService gives up root for the service's account, if the state directory is the service's. First it installs the
// profile, which needs root; config then names the installed one. So it does for any user if the profile came from
// standard input, which the daemon cannot read again.
func (r *Runner) becomeService(config *agent.Config) error {
	uid, gid, ok := host.ServiceAccount(r.App)
	if !ok && config.Profile != cli.StandardStream {
		return nil
	}
	giveBack := func(err error) error {
		if !ok {
			return err
		}
		return errors.Join(err, statedir.GiveBack(config.StateDir))
	}
	// The lock keeps the profile and the run directory of a running agent as they are.
	dir, err := statedir.OpenUnchecked(config.StateDir)
	if err != nil {
		return giveBack(err)
	}
	defer dir.Close()
	if config.Profile != "" {
		if dir.CheckFormats() == nil {
			_, err = r.Placer(config.Instead)(config.ConfigDir, config.StateDir, config.Profile)
		}
		config.Profile = placing.ProfilePath(config.ConfigDir)
	}
	if err = giveBack(err); err != nil || !ok {
		return err
	}
	if err := giveRunDir(config.RunDir, uid, gid); err != nil {
		return fmt.Errorf("the agent did not start: cannot prepare the run directory: %w", err)
	}
	if err := errors.Join(syscall.Setgroups(nil), syscall.Setgid(gid), syscall.Setuid(uid)); err != nil {
		return fmt.Errorf("the agent did not start: cannot switch to the user %s, who owns %s: %w",
			host.ServiceUser, config.StateDir, err)
	}
	config.Log.Info().Str("user", host.ServiceUser).Msg("switched from root to the user who owns the state directory")
	// A change of user resets this: see main.
	return linux.SetDumpable(false)
}

// giveRunDir makes the run directory as systemd would. One that exists under a name of the owner's choice may be
// shared, as /tmp is, and stays as it is.
func giveRunDir(dir string, uid, gid int) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) && dir != cli.DefaultRunDir {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return errors.Join(os.Chmod(dir, 0o755), os.Chown(dir, uid, gid))
}
