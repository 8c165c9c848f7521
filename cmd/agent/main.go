// Command agent makes a pile of boards one etcd cluster and keeps it one.
//
// This package holds the commands, flags, output and exit codes. Packages agent and bootstrap decide what a board does.
// Most commands query the daemon over its control socket; join, adopt and eject also work while no daemon runs. Client and
// daemon are one binary, so that they are installed in the same version and a board needs only one file.
//
// # Layout
//
// A command is declared in the file of its name and registered in root.go. Its help, completions, manual page and entry in
// docs/reference/commands.md are generated from that declaration. The demo is in internal/demo, and formatting code
// that it shares with the commands in internal/output. VERSION names the release.
//
// # Conventions
//
// A person gets sentences and a hint. A script gets -o json and an exit code, and both are stable. exit.go derives the
// code and hint from the wrapped error unless the command sets them, so that one fault is reported alike by all commands.
//
// An irreversible order describes its effect and asks for confirmation (order.go). Without a terminal it fails and
// names --yes, because a script that hangs at a prompt goes unnoticed.
//
// # Tests
//
// The type app holds the environment, the clock, systemd and the daemon. Tests replace them and call a command with
// arguments, so none needs a service. testdata holds the expected output of status and other reports, and a few help
// texts. "go test ./cmd/agent -update" rewrites those files, docs/reference/commands.md, docs/reference/profile.md and
// muster.yaml(5).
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
	"muster/cmd/agent/internal/commands/inspect"
	"muster/cmd/agent/internal/commands/membership"
	"muster/cmd/agent/internal/commands/secrets"
	"muster/cmd/agent/internal/commands/service"
	"muster/cmd/agent/internal/commands/start"
	"muster/cmd/agent/internal/daemon"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/program"
	"muster/cmd/agent/internal/rollouts/reboot"
	"muster/internal/linux"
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
	p := program.Program{App: a, Groups: groups(a, effects{
		service:    host.NewService(),
		daemon:     daemon.NewRunner(a),
		power:      reboot.ThisHost(),
		etcdctl:    clients.RunEtcdctl,
		etcdutl:    etcd.Utl,
		serveEtcd:  etcd.Serve,
		clockUnset: systemd.ClockUnset,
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
}

// groups lists the sections of "agent --help", and gives each the effects that it needs.
func groups(a *cli.App, e effects) []program.Group {
	return []program.Group{
		{ID: "start", Title: "Get started:",
			Commands: (&start.Group{App: a, Service: e.service, Daemon: e.daemon}).Commands},
		{ID: "inspect", Title: "Inspect:",
			Commands: (&inspect.Group{App: a, Service: e.service}).Commands},
		{ID: "change", Title: "Settings, upgrades and reboots:",
			Commands: (&change.Group{App: a, Service: e.service, Power: e.power}).Commands},
		{ID: "backup", Title: "Backup and recovery:",
			Commands: (&backup.Group{App: a, Etcdutl: e.etcdutl}).Commands},
		{ID: "membership", Title: "Membership:",
			Commands: (&membership.Group{App: a, Service: e.service}).Commands},
		{ID: "clients", Title: "Applications and data:",
			Commands: (&clients.Group{App: a, Etcdctl: e.etcdctl}).Commands},
		{ID: "secrets", Title: "Access and secrets:",
			Commands: (&secrets.Group{App: a, ClockUnset: e.clockUnset}).Commands},
		{ID: "service", Title: "Service and program:",
			Commands: (&service.Group{App: a, Service: e.service, Daemon: e.daemon, ServeEtcd: e.serveEtcd}).Commands},
	}
}
