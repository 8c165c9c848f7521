package systemd

import (
	"context"
	"errors"
	"os"
	"strings"
)

// RebootMarker is the file by which Debian's packages ask for a reboot.
const RebootMarker = "/run/reboot-required"

// RebootMarkers returns RebootMarker, and the file that Armbian's board package writes instead (armbian/build,
// lib/functions/bsp/armbian-bsp-cli-deb.sh).
func RebootMarkers() []string { return []string{RebootMarker, "/run/.reboot_required"} }

// Shutdown asks systemd to reboot the host, or to power it off, and returns when that has begun. After an error the
// host stays up.
func Shutdown(ctx context.Context, poweroff bool) error {
	verb := "reboot"
	if poweroff {
		verb = "poweroff"
	}
	_, refused := command(ctx, "", "systemctl", verb)
	if refused == nil {
		return nil
	}
	// The shutdown itself may have ended systemctl or its connection.
	state, err := systemctl(ctx, "show", "--property=SystemState", "--value")
	if strings.TrimSpace(state) == "stopping" || err != nil && !errors.Is(err, ErrNoSystemd) {
		return nil
	}
	return refused
}

// Booted reports whether systemd runs this host, as sd_booted(3) does.
func Booted() bool {
	info, err := os.Stat("/run/systemd/system")
	return err == nil && info.IsDir()
}
