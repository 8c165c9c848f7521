// Package service holds the commands for the systemd service and the program itself: service, hostname, run, version
// and completion, and the hidden man and etcd.
package service

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/daemon"
	"muster/cmd/agent/internal/host"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	Service   *host.Service
	Daemon    *daemon.Runner
	ServeEtcd func(context.Context, io.Reader, io.Writer, io.Writer, func(int)) int
}

// Commands returns the commands in the order in which the help lists them.
func (g *Group) Commands() []*cobra.Command {
	return []*cobra.Command{
		g.serviceCommand(),
		g.hostnameCommand(),
		g.runCommand(),
		g.versionCommand(),
		g.completionCommand(),
		g.manCommand(),
		g.etcdCommand(),
	}
}
