package profilefile

import (
	"context"
	"errors"
	"io/fs"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/profiles"
)

// FromArgument is Load for a path that may be "-".
func FromArgument(ctx context.Context, a *cli.App, path string) (*profiles.Profile, error) {
	if path != cli.StandardStream {
		return Load(path)
	}
	text, err := a.InputProfile(ctx)
	if err != nil {
		return nil, err
	}
	return profiles.Parse(cli.InputName, text)
}

// Load reads a profile that the user named; that it is not there is the
// user's mistake.
func Load(path string) (*profiles.Profile, error) {
	p, err := profiles.Load(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, exit.Usage(`check the path, or create a profile for a new fleet with "agent init"`, "%w",
			err)
	}
	return p, err
}
