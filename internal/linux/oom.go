package linux

import (
	"fmt"
	"os"
	"strings"
)

// OOMKills returns the number of processes that the kernel has killed for lack of memory. counter is /proc/vmstat, or
// the file of a cgroup that has the same line.
func OOMKills(counter string) (kills uint64, known bool) {
	text, _ := os.ReadFile(counter)
	for line := range strings.Lines(string(text)) {
		if _, err := fmt.Sscanf(line, "oom_kill %d", &kills); err == nil {
			return kills, true
		}
	}
	return 0, false
}
