package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/rs/zerolog"

	"muster/bootstrap/etcd/internal/etcdtest"
)

// TestMain runs this binary as what the tests start: the child, an agent that
// has a child, etcdctl.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 {
		switch os.Args[1] {
		case "as-child":
			os.Exit(Serve(context.Background(), os.Stdin, os.Stdout, os.Stderr, os.Exit))
		case "as-reworded-child":
			os.Exit(serveWith(context.Background(), startReworded(os.Args[2]), os.Stdin, os.Stdout, os.Stderr, os.Exit))
		case "as-panicking-child":
			os.Exit(serveWith(context.Background(), startToPanic(os.Args[2]), os.Stdin, os.Stdout, os.Stderr, os.Exit))
		case "as-agent":
			os.Exit(asAgent(os.Args[2:]))
		case "as-etcdctl":
			Ctl(os.Args[2:])
			os.Exit(0)
		case "as-routed-etcdctl":
			Ctl(RouteCtl(toSite(os.Args[2]), os.Args[3], os.Args[4:]))
			os.Exit(0)
		case "as-etcdutl":
			if Utl(os.Args[2:]) != nil {
				os.Exit(1)
			}
			os.Exit(0)
		}
	}
	os.Exit(etcdtest.RunWithoutLeaks(m))
}

// asAgent starts a child with the configuration from standard input that inherits
// locks on these files, tells its PID and waits to be killed.
func asAgent(locks []string) int {
	var inherit []*os.File
	for _, path := range locks {
		f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil || syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
			return 1
		}
		inherit = append(inherit, f)
	}
	var c Config
	if err := json.NewDecoder(os.Stdin).Decode(&c); err != nil {
		return 1
	}
	ch, err := Spawn(childArgs(), c, zerolog.Nop(), inherit...)
	if err != nil {
		return 1
	}
	for e := range ch.Events() {
		if e.Kind == EventReady {
			fmt.Println(ch.cmd.Process.Pid)
		}
	}
	return 0
}
