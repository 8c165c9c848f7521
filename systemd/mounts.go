package systemd

import (
	"context"
	"strings"
)

// missingMount returns the mount point of the first mount in a Requires= list that is not there, or "".
func missingMount(ctx context.Context, requires string) (string, error) {
	for unit := range strings.FieldsSeq(requires) {
		// The root is always there, and systemctl would take its name for a flag.
		if !strings.HasSuffix(unit, ".mount") || unit == "-.mount" {
			continue
		}
		p, err := properties(ctx, unit, "ActiveState", "Where")
		if err != nil {
			return "", err
		}
		if !(State{Active: p["ActiveState"]}).Up() {
			return p["Where"], nil
		}
	}
	return "", nil
}

// startIsPending reports whether the agent starts by itself once its mounts are there. job is its property Job.
func startIsPending(ctx context.Context, s State, job string) (bool, error) {
	if job != "" { // systemd's own wait for the device is not over
		return s.Active == "inactive", nil
	}
	waiter, err := show(ctx, MountUnit, "ActiveState")
	return waiter == "active" && s.Enabled == "enabled", err
}
