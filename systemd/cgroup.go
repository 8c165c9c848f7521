package systemd

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// NoMemoryCgroup reports whether the kernel is known to lack the controller that MemoryMax= and MemorySwapMax= need.
func NoMemoryCgroup() bool { return noMemoryCgroup(os.DirFS("/")) }

func noMemoryCgroup(root fs.FS) bool {
	table, _ := fs.ReadFile(root, "proc/cgroups")
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); len(f) == 4 && f[0] == "memory" {
			return f[3] == "0"
		}
	}
	// Newer kernels list only the controllers of cgroup v1 there. In v2 only the true root has no cgroup.type; a
	// container sees just what was delegated to it.
	controllers, err := fs.ReadFile(root, "sys/fs/cgroup/cgroup.controllers")
	_, errType := fs.Stat(root, "sys/fs/cgroup/cgroup.type")
	return err == nil && errors.Is(errType, fs.ErrNotExist) &&
		!slices.Contains(strings.Fields(string(controllers)), "memory")
}
