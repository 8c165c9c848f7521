package host

import (
	"context"
	"fmt"
	"os"

	"muster/agent/hardware"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/hostname"
)

// SetHostname sets the chosen host name, or else the profile's. It says why if it does not apply the profile's pattern.
// At boot, that goes to the journal.
func SetHostname(ctx context.Context, a *cli.App, service *Service, chosen string) error {
	host := hostname.Host{Etc: service.Etc, ConfigDir: a.Global.ConfigDir, Running: os.Hostname,
		Rename: service.Rename, BoardID: func() (string, error) {
			machine, _ := hardware.Read("/") // the agent too makes do with what is readable
			if identity, _ := a.Getenv("MUSTER_IDENTITY"); identity != "" {
				machine = hardware.Labelled(identity)
			}
			return hostname.BoardID(a.Global.StateDir, machine)
		}}
	outcome, err := host.Apply(ctx, chosen)
	if err != nil {
		return fmt.Errorf("cannot set the host name: %w", err)
	}
	if outcome.Renamed != "" {
		if err := a.Println("This board's host name is now " + outcome.Renamed); err != nil {
			return err
		}
	}
	if outcome.Skipped == "" {
		return nil
	}
	return a.Println(outcome.Skipped)
}
