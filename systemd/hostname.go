package systemd

import (
	"context"
	"errors"
	"os"
)

// SetHostname renames the running system. It needs root.
func SetHostname(ctx context.Context, name string) error {
	// NetworkManager learns a name only from systemd-hostnamed. That needs D-Bus, which DietPi lacks.
	_, failed := command(ctx, "", "hostnamectl", "set-hostname", name)
	if now, _ := os.Hostname(); now != name {
		// Unlike sethostname(2), this needs no CAP_SYS_ADMIN.
		if err := os.WriteFile("/proc/sys/kernel/hostname", []byte(name), 0o644); err != nil {
			return errors.Join(failed, err)
		}
	}
	// Avahi reads the name only at its start.
	const avahi = "avahi-daemon"
	if state, err := show(ctx, avahi, "LoadState"); err != nil || state != "loaded" {
		return err
	}
	_, err := systemctl(ctx, "try-restart", "--no-block", fileName(avahi))
	return err
}
