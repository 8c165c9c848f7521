package systemd

import (
	"cmp"
	"os"
	"strings"
)

// BootID returns the random ID of this boot; "" if it cannot be read. The unit's word comes first: in a container, the
// sandbox's /proc has the host's ID, which no reboot of the container changes.
func BootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return cmp.Or(os.Getenv("MUSTER_BOOT_ID"), strings.ReplaceAll(strings.TrimSpace(string(id)), "-", ""))
}

// IsService reports whether this process belongs to the agent's unit, which brings root's units with it.
func IsService() bool {
	groups, _ := os.ReadFile("/proc/self/cgroup")
	return strings.Contains(string(groups), "/"+fileName(Unit)+"\n")
}
