package host

import (
	"cmp"
	"fmt"
	"os"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/handover"
	"muster/internal/problem"
	"muster/systemd"
)

// StartFailure says why systemd cannot start the agent, or returns no problem.
func StartFailure(a *cli.App, s systemd.State) problem.Problem {
	unmounted := problem.AgentCheck.Found("the agent is not running, and " + s.MissingMount + " is not mounted")
	failed := problem.AgentCheck.Found(fmt.Sprintf("the agent's service has failed with exit status %d: %s", s.Status,
		cmp.Or(s.LastLine, "no reason was found in the part of the journal that this user can read")))
	switch target, err := os.Readlink(a.Global.StateDir); {
	case s.AwaitsMount:
		return unmounted.Because(problem.MountAwaited.Remedy())
	case s.MissingMount != "":
		return unmounted.Because(problem.MountMissing.Remedy())
	case s.Status == 0:
		return problem.Problem{}
	case err == nil:
		return failed.Because(problem.StateIsLink.Remedy(a.Global.StateDir, target))
	}
	return failed.Because(problem.StartFails.Remedy())
}

// UnfinishedHandover says why this board's agent does not run, if an eject or an adoption has stopped halfway.
func UnfinishedHandover(a *cli.App) problem.Problem {
	if a.Laptop.Fleet != nil {
		return problem.Problem{}
	}
	return handover.Unfinished(a.Global.ConfigDir, a.Global.StateDir)
}
