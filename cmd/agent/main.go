// Command agent makes a pile of boards one etcd cluster and keeps it one.
//
// This package holds the verbs, flags, output and exit codes. Packages agent and bootstrap decide what a board does.
// Most verbs query the daemon over its control socket; join, adopt and eject also work while no daemon runs. Client and
// daemon are one binary, so that they are installed in the same version and a board needs only one file.
//
// # Layout
//
// A verb is declared in the file of its name and registered in root.go. Its help, completions, manual page and entry in
// docs/reference/commands.md are generated from that declaration. The demo is in internal/demo, and formatting code
// that it shares with the verbs in internal/output. VERSION names the release.
//
// # Conventions
//
// A person gets sentences and a hint. A script gets -o json and an exit code, and both are stable. exit.go derives the
// code and hint from the wrapped error unless the verb sets them, so that one fault is reported alike by all verbs.
//
// An irreversible order describes its effect and asks for confirmation (order.go). Without a terminal it fails and
// names --yes, because a script that hangs at a prompt goes unnoticed.
//
// # Tests
//
// The type app holds the environment, the clock, systemd and the daemon. Tests replace them and call a verb with
// arguments, so none needs a service. testdata holds the expected output of status and other reports, and a few help
// texts. "go test ./cmd/agent -update" rewrites those files, docs/reference/commands.md, docs/reference/profile.md and
// muster.yaml(5).
package main

import (
	"context"
	"os"
	"path/filepath"

	"muster/internal/linux"
)

func main() {
	// A core would hold the fleet's secret. A limit on its size does not do: Linux passes over it where cores go to a
	// program (core(5)). This cannot fail.
	_ = linux.SetDumpable(false)
	a := newApp(os.Environ(), os.Stdin, os.Stdout, os.Stderr)
	a.calledAs = filepath.Base(os.Args[0])
	os.Exit(a.run(context.Background(), os.Args[1:]))
}
