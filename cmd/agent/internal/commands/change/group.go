package change

import (
	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/rollouts/reboot"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	Service *host.Service
	Power   reboot.Host
}

// Commands returns the commands in the order in which the help lists them.
func (a *Group) Commands() []*cobra.Command {
	return []*cobra.Command{
		a.profileVerb(),
		a.upgradeVerb(),
		a.rebootVerb(),
		a.rolloutVerb(),
		a.ownerVerb(),
	}
}
