package systemd

import (
	"context"
	"fmt"
	"strings"
)

// Foreign describes the service of another program.
type Foreign struct {
	Program    string   // the path of the program that it starts
	Enabled    bool     // it starts at each boot
	RequiredBy []string // services that do not start without it
}

// ReadForeign asks systemd about the service of another program.
func ReadForeign(ctx context.Context, unit string) (Foreign, error) {
	p, err := properties(ctx, unit, "ExecStart", "UnitFileState", "RequiredBy", "BoundBy")
	if err != nil {
		return Foreign{}, err
	}
	f := Foreign{Enabled: p["UnitFileState"] == "enabled"}
	// As in "{ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd $DAEMON_ARGS ; … }".
	if rest, ok := strings.CutPrefix(p["ExecStart"], "{ path="); ok {
		f.Program, _, _ = strings.Cut(rest, " ; ")
	}
	for name := range strings.FieldsSeq(p["RequiredBy"] + " " + p["BoundBy"]) {
		if strings.HasSuffix(name, ".service") {
			f.RequiredBy = append(f.RequiredBy, name)
		}
	}
	return f, nil
}

// Retire ends the service of another program and keeps it from starting at the next boot. Units that require it keep
// running. kill does not let it stop cleanly. A service that no longer exists is no error.
func Retire(ctx context.Context, unit string, kill bool) error {
	if load, err := show(ctx, unit, "LoadState"); err != nil {
		return fmt.Errorf("cannot disable the old service %s: %w", unit, err)
	} else if load == "not-found" {
		return nil
	}
	const alone = "--job-mode=ignore-requirements"
	steps := [][]string{{"disable", unit}, {"stop", alone, unit}}
	if kill {
		// The stop command comes first, or systemd may start it again.
		steps = [][]string{{"disable", unit}, {"stop", alone, "--no-block", unit}, {"kill", "--signal=SIGKILL", unit},
			{"stop", alone, unit}}
	}
	for _, step := range steps {
		if _, err := systemctl(ctx, step...); err != nil {
			return fmt.Errorf("cannot disable the old service %s: %w", unit, err)
		}
	}
	return nil
}

// Reinstate is the reverse of Retire. It does not wait for the service: etcd is ready only once it has a quorum.
func Reinstate(ctx context.Context, unit string, enable bool) error {
	// A service that failed too often refuses to start; the command fails for one that has not failed at all.
	_, _ = systemctl(ctx, "reset-failed", unit)
	_, err := systemctl(ctx, "start", "--no-block", unit)
	if err == nil && enable {
		_, err = systemctl(ctx, "enable", unit)
	}
	if err != nil {
		return fmt.Errorf("cannot start service %s again: %w", unit, err)
	}
	return nil
}
