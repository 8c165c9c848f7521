// Package inspect holds the commands that show a fleet without changing it: status, doctor, members, explain, events,
// logs, page (the dashboard) and report. They collect facts and lay them out. Package doctor decides what is wrong.
package inspect

import (
	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/host"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	Service *host.Service
}

// Commands returns the commands in the order in which the help lists them.
func (g *Group) Commands() []*cobra.Command {
	return []*cobra.Command{
		g.statusCommand(),
		g.doctorCommand(),
		g.membersCommand(),
		g.explainCommand(),
		g.eventsCommand(),
		g.logsCommand(),
		g.pageCommand(),
		g.reportCommand(),
	}
}
