// Command agent makes a pile of boards one etcd cluster and keeps it one.
//
// This package is the command line and nothing else: flags, output and exit
// codes. What a board does is decided below, in package agent.
package main

import (
	"context"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

func main() {
	// A core would hold the fleet's secret. A limit on its size does not do: Linux passes over it where cores go to a
	// program (core(5)). This cannot fail.
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0)
	a := newApp(os.Environ(), os.Stdin, os.Stdout, os.Stderr)
	a.calledAs = filepath.Base(os.Args[0])
	os.Exit(a.run(context.Background(), os.Args[1:]))
}
