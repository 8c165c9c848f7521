// Command agent turns a fleet of boards into one etcd cluster, and keeps that cluster healthy.
//
// The client and the daemon are one binary, so that they always have the same version and a board needs only one file.
// This folder holds the command line. Packages agent and bootstrap decide what a board does. Most commands query the
// daemon over its control socket, or over the network from a laptop. Some, such as join, adopt and eject, also work
// while no daemon runs.
//
// # Layout
//
// Each section of "agent --help" is a package in internal/commands. A command is declared in the file that begins with
// its name, and is listed in that package's group.go. Its help, completions, manual page and entry in
// docs/reference/commands.md are generated from the declaration. Groups never import each other. What all of them need
// is in internal/cli, and what happens before and after every command is in internal/program. VERSION names the
// release.
//
// # Conventions
//
// People get sentences and a hint. Scripts get -o json and an exit code, and both are stable. Package exit derives the
// code and the hint from the error unless the command sets them, so that all commands report a fault in the same way.
//
// An irreversible command describes its effect and asks for confirmation. Without a terminal it fails and suggests
// --yes, because a script that hangs at a prompt goes unnoticed.
//
// # Tests
//
// Tests run command lines with a fake environment, clock, systemd and daemon (internal/clitest), so none needs a
// service. Those in this folder cover several groups or the whole program. "go test ./cmd/agent -update" rewrites the
// expected help texts, the generated pages in docs/reference, and muster.yaml(5). To rewrite the expected output of
// status and other commands, run "go test ./cmd/agent/internal/commands/... -update".
package main

import (
	"context"
	"io"
	"os"
	"path/filepath"

	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/commands/backup"
	"muster/cmd/agent/internal/commands/change"
	"muster/cmd/agent/internal/commands/clients"
	"muster/cmd/agent/internal/commands/database"
	"muster/cmd/agent/internal/commands/inspect"
	"muster/cmd/agent/internal/commands/membership"
	"muster/cmd/agent/internal/commands/secrets"
	"muster/cmd/agent/internal/commands/service"
	"muster/cmd/agent/internal/commands/start"
	"muster/cmd/agent/internal/daemon"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/program"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/rollouts/reboot"
	"muster/internal/linux"
	"muster/profiles"
	"muster/systemd"
)

func main() {
	// A core would hold the fleet's secret. A limit on its size does not do: Linux passes over it where cores go to a
	// program (core(5)). This cannot fail.
	_ = linux.SetDumpable(false)
	os.Exit(run())
}

func run() int {
	a := cli.New(os.Environ(), os.Stdin, os.Stdout, os.Stderr)
	a.CalledAs, a.Version, a.Commit = filepath.Base(os.Args[0]), buildVersion(), commit
	service := host.NewService()
	p := program.Program{App: a, Service: service, Groups: groups(a, effects{
		service:    service,
		daemon:     daemon.NewRunner(a),
		power:      reboot.ThisHost(),
		etcdctl:    clients.RunEtcdctl,
		etcdutl:    etcd.Utl,
		serveEtcd:  etcd.Serve,
		clockUnset: systemd.ClockUnset,
		nameTaken:  remote.NameTaken,
	})}
	return p.Run(context.Background(), os.Args[1:])
}

// effects are the ways in which commands reach this computer. Tests replace them.
type effects struct {
	service    *host.Service
	daemon     *daemon.Runner
	power      reboot.Host
	etcdctl    func(presets, args []string)
	etcdutl    func(args []string) error
	serveEtcd  func(context.Context, io.Reader, io.Writer, io.Writer, func(int)) int
	clockUnset func() bool
	nameTaken  func(context.Context, *profiles.Profile) bool
}

// groups lists the sections of "agent --help", and gives each the effects that it needs.
func groups(a *cli.App, e effects) []program.Group {
	return []program.Group{
		{ID: "start", Title: "Get started:",
			Commands: (&start.Group{App: a, Service: e.service, Daemon: e.daemon, NameTaken: e.nameTaken}).Commands},
		{ID: "inspect", Title: "Inspect:",
			Commands: (&inspect.Group{App: a, Service: e.service}).Commands},
		{ID: "change", Title: "Settings, upgrades and reboots:",
			Commands: (&change.Group{App: a, Service: e.service, Power: e.power,
				Leave: (&membership.Group{App: a, Service: e.service}).LeaveAsSigned}).Commands},
		{ID: "backup", Title: "Backup and recovery:",
			Commands: (&backup.Group{App: a, Etcdutl: e.etcdutl}).Commands},
		{ID: "membership", Title: "Membership:",
			Commands: (&membership.Group{App: a, Service: e.service}).Commands},
		{ID: "clients", Title: "Applications and data:",
			Commands: (&clients.Group{App: a, Etcdctl: e.etcdctl}).Commands},
		{ID: "database", Title: "PostgreSQL:",
			Commands: (&database.Group{App: a, Service: e.service, Dumps: (&backup.Group{App: a}).DumpCommands}).Commands},
		{ID: "secrets", Title: "Access and secrets:",
			Commands: (&secrets.Group{App: a, ClockUnset: e.clockUnset}).Commands},
		{ID: "service", Title: "Service and program:",
			Commands: (&service.Group{App: a, Service: e.service, Daemon: e.daemon, ServeEtcd: e.serveEtcd}).Commands},
	}
}
