package systemd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"

	"muster/internal/durable"
	"muster/internal/problem"
)

// account is whom the agent runs as, see muster.sysusers.
const account = "_muster"

// former ends the name of a replaced unit that is kept. systemd does not read such a file.
const former = ".old"

// Install makes the service of this host from the binary bin: the account, the
// units, started now and at each boot. It returns when the agent is ready. What is
// there already stays, what is missing is done; changed is false if there was
// nothing to do. An older text of ours is kept beside the new one; an agent that
// runs goes on under the old one until it is restarted. It needs root.
//
// It returns *RefusedError where a package or somebody else has installed the
// service, and for a binary that the service could not run.
func Install(ctx context.Context, bin string) (changed bool, err error) {
	if err := Runnable(bin); err != nil {
		return false, err
	}
	texts := map[string]string{}
	for _, unit := range Units {
		text, err := Text(unit, bin)
		if err != nil {
			return false, err
		}
		texts[unit] = text
	}
	if _, err := lookAll(ctx); err != nil {
		return false, err
	}
	if err := makeAccount(ctx); err != nil {
		return false, err
	}
	// No unit may reach the disk before its program and its account.
	if err := durable.FileSystems(bin, "/etc", ownDir); err != nil {
		return false, err
	}
	for _, unit := range Units {
		wrote, err := put(ctx, unit, texts[unit])
		if err != nil {
			return changed, fmt.Errorf("cannot install service %s: %w", unit, err)
		}
		changed = changed || wrote
	}
	set, err := ensureUp(ctx)
	return changed || set, err
}

// ensureUp enables and starts the service where it is not.
func ensureUp(ctx context.Context) (changed bool, err error) {
	s, err := Read(ctx)
	if err != nil {
		return false, err
	}
	if s.Enabled != "enabled" {
		changed = true
		if err := Enable(ctx); err != nil {
			return changed, err
		}
	}
	if s.Up() {
		return changed, nil
	}
	return true, Start(ctx)
}

// Uninstall stops the service and removes what Install wrote; the account and all
// data stay. changed is false if it is not installed. It needs root. It returns
// *RefusedError for a unit that Install has not written.
func Uninstall(ctx context.Context) (changed bool, err error) {
	installed, err := lookAll(ctx)
	if err != nil {
		return false, err
	}
	for _, name := range installed {
		changed = true
		if err := take(ctx, name); err != nil {
			return changed, fmt.Errorf("cannot uninstall service %s: %w. Muster's services may be only partly removed",
				name, err)
		}
	}
	return changed, durable.FileSystems(ownDir)
}

// take removes one unit of ours, of which nothing runs afterwards.
func take(ctx context.Context, name string) error {
	h, err := handle(name)
	if err != nil {
		return err
	}
	// kardianos/service knows services alone, and would remove the unit and leave its process. The other units have
	// none, and end with the service that they depend on.
	if isService(name) {
		if err := h.Stop(); err != nil {
			return because(ctx, name, err)
		}
	}
	if !isService(name) || h.Uninstall() != nil {
		// It tells no more than an exit status, so its steps are made again.
		_, disable := systemctl(ctx, "disable", fileName(name))
		remove := durable.Remove(ownPath(name))
		_, reload := systemctl(ctx, "daemon-reload")
		if err := errors.Join(disable, remove, reload); err != nil {
			return err
		}
	}
	for _, end := range []string{former, durable.Temporary, former + durable.Temporary} {
		if err := durable.Remove(ownPath(name) + end); err != nil {
			return err
		}
	}
	// A failed service would be listed for ever.
	if state, err := show(ctx, name, "ActiveState"); err != nil || state != "failed" {
		return err
	}
	_, err = systemctl(ctx, "reset-failed", fileName(name))
	return err
}

// put makes the unit file have the text, and systemd know it. When it returns, a
// power cut takes nothing of that back.
// kardianos/service would write in place, and systemd takes an empty unit for a masked one.
func put(ctx context.Context, name, text string) (wrote bool, err error) {
	path := ownPath(name)
	old, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if err = replace(path, text); err == nil {
			err = enable(ctx, name)
		}
		if err != nil {
			err = errors.Join(err, durable.Remove(path))
		}
	case err == nil && string(old) == text:
		return false, nil
	case err == nil:
		err = rewriteUnit(ctx, name, string(old), text)
	}
	return err == nil, err
}

func replace(path, text string) error {
	return durable.Replace(path, 0o644, durable.Bytes([]byte(text)))
}

// rewriteUnit gives a unit of ours a new text and keeps the old one beside.
func rewriteUnit(ctx context.Context, name, old, text string) error {
	path := ownPath(name)
	if err := replace(path+former, old); err != nil {
		return err
	}
	err := replace(path, text)
	if err == nil {
		err = enable(ctx, name)
	}
	if err != nil {
		return errors.Join(err, durable.Rename(path+former, path))
	}
	return nil
}

// enable makes systemd read a unit again, and start it at boot if it is one for that.
func enable(ctx context.Context, name string) error {
	_, link := systemctl(ctx, "enable", fileName(name))
	_, reload := systemctl(ctx, "daemon-reload")
	return errors.Join(link, reload)
}

func isService(unit string) bool { return filepath.Ext(fileName(unit)) == ".service" }

// Runnable is a *RefusedError for a binary that the account cannot run inside the
// sandbox of the service (ProtectHome=, PrivateTmp=), or that any user could replace.
func Runnable(bin string) error {
	remedy := problem.ProgramMisplaced.Remedy()
	for _, hidden := range []string{"/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/"} {
		if strings.HasPrefix(bin, hidden) {
			return refusal(fmt.Sprintf("%s: the service has no access to files in %s", bin,
				strings.TrimSuffix(hidden, "/")), remedy)
		}
	}
	for path := bin; ; path = filepath.Dir(path) {
		info, err := os.Stat(path)
		if err != nil {
			return fmt.Errorf("cannot check the service's executable, which must exist before the service can be "+
				"installed: %w", err)
		}
		if info.Mode().Perm()&0o001 == 0 {
			return refusal(fmt.Sprintf("%s: mode %v does not allow %s to run the program as a service", path,
				info.Mode().Perm(), account), remedy)
		}
		if info.Mode()&0o002 != 0 && info.Mode()&os.ModeSticky == 0 {
			return refusal(fmt.Sprintf("%s: mode %v allows any user to replace the program, which has access to the "+
				"fleet's secret", path, info.Mode().Perm()), remedy)
		}
		if path == filepath.Dir(path) {
			return nil
		}
	}
}

// makeAccount makes the account and the folder of the profile, as the package
// does. What is there stays.
func makeAccount(ctx context.Context) error {
	_, err := command(ctx, sysusersText, "systemd-sysusers", "-")
	if errors.Is(err, exec.ErrNotFound) {
		if _, unknown := user.Lookup(account); unknown == nil {
			err = nil // an administrator made it
		} else {
			err = fmt.Errorf(`%w. To create the account manually, run "useradd --system --user-group --home-dir `+
				`/var/lib/muster --shell /usr/sbin/nologin %s". Then install the service again`, err, account)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot create the account %s: %w", account, err)
	}
	if _, err := command(ctx, tmpfilesText, "systemd-tmpfiles", "--create", "-"); err != nil {
		return fmt.Errorf("cannot create the profile's directory: %w", err)
	}
	return nil
}
