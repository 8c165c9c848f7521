package daemon

import (
	"fmt"
	"os"
	"strings"

	"muster/internal/environ"
)

// ignoredVariable hands the names of the removed variables to the daemon that was started without them.
const ignoredVariable = "MUSTER_IGNORED"

// ShedEnvironment replaces this process by the same command without the variables that libraries act on. Unsetting them
// would come too late: many are read before main begins. If there are none, it returns the names of those that were
// shed before.
func (r *Runner) ShedEnvironment() (ignored []string, err error) {
	kept, removed := environ.Clean(r.Environ)
	if len(removed) == 0 {
		names, _ := r.Getenv(ignoredVariable)
		return strings.Fields(names), nil
	}
	file, err := r.Executable()
	if err == nil {
		err = r.Exec(file, os.Args, append(kept, ignoredVariable+"="+strings.Join(removed, " ")))
	}
	return nil, fmt.Errorf("the agent did not start, because it cannot restart without the environment variables %s: "+
		"%w. Unset them, and try again", strings.Join(removed, ", "), err)
}
