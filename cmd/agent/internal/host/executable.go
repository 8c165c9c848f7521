package host

import (
	"fmt"

	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/logging"
	"muster/internal/durable"
)

// Self is this very program, also after an upgrade has put another file in its
// place: etcd that has to be started again shall be the one that its agent knows,
// and the sandbox of the service lets nothing else be executed.
const Self = "/proc/self/exe"

// SyncExecutable brings this program to the disk, because a copy by hand or by "make install" is not yet there. A
// program that cannot be read or synced still runs.
func SyncExecutable(a *cli.App) {
	if bin, err := a.Executable(); err == nil {
		_ = durable.Settle(bin)
	}
}

// DatabaseReader reads databases in a process of its own.
func DatabaseReader(a *cli.App) (etcd.Subprocess, error) {
	program, err := a.Executable()
	if err != nil {
		return etcd.Subprocess{}, fmt.Errorf("cannot find the path of this program: %w", err)
	}
	return etcd.Subprocess{Argv: []string{program, "etcd"}, Log: logging.New(a)}, nil
}
