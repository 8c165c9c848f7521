package profilefile

import (
	"path/filepath"
	"strings"

	"muster/cmd/agent/internal/cli"
)

// Variable names a laptop's profile in the environment.
const Variable = "MUSTER_PROFILE"

// NamedByEnvironment returns the path in [Variable], or "".
func NamedByEnvironment(a *cli.App) string {
	named, _ := a.Getenv(Variable)
	if named == cli.StandardStream {
		return "./-" // the command's own input must not be taken for a profile
	}
	if inHome, ok := strings.CutPrefix(named, "~/"); ok { // a shell does not expand it within quotes
		home, _ := a.Getenv("HOME")
		return filepath.Join(home, inHome)
	}
	return named
}

// Saved returns where a laptop keeps its profile if [Variable] is not set, or "" for a user without a home.
func Saved(a *cli.App) string { return a.UserFile("XDG_CONFIG_HOME", ".config", "profile.yaml") }
