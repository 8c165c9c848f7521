package host

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"muster/cmd/agent/internal/cli"
)

// NoFleet is the fault of a command that [LacksFleet].
const NoFleet = "no fleet is set up on this computer"

// LacksFleet reports whether a command needs a fleet, and this computer certainly has neither a profile, nor the
// service, nor an agent's files.
func LacksFleet(ctx context.Context, a *cli.App, service *Service, command string) bool {
	if a.LaptopRemedy(command).Cause == "" {
		return false // the command or this board has a profile, or a profile would not help
	}
	g := a.Global
	if g.RunDir != cli.DefaultRunDir && g.ConfigDir == cli.DefaultConfigDir {
		return false // the run directory selects an agent, such as one of the demo, whose other files are not known
	}
	for _, path := range []string{g.RunDir, g.StateDir} {
		if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
			return false
		}
	}
	installed, err := service.Installed(ctx)
	return err == nil && !installed
}
