package profilefile

import (
	"fmt"
	"slices"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/output"
	"muster/profiles"
)

// FlawsOf returns the flaws of a profile that was just loaded. service says that muster.service will run it.
func FlawsOf(path string, service bool) []profiles.Flaw {
	text, err := profiles.Read(path)
	if err != nil {
		return nil
	}
	return flawsIn(path, text, service)
}

// FlawsOfArgument is FlawsOf for a profile that FromArgument has loaded.
func FlawsOfArgument(a *cli.App, path string, service bool) []profiles.Flaw {
	if path == cli.StandardStream {
		return flawsIn(cli.InputName, a.Input.Profile, service)
	}
	return FlawsOf(path, service)
}

func flawsIn(path string, text []byte, service bool) []profiles.Flaw {
	return slices.DeleteFunc(profiles.Flaws(path, text), func(f profiles.Flaw) bool { return f.Service && !service })
}

// WarnOfFlaws does not refuse: boards run with such profiles, and their owners run "join" again.
func WarnOfFlaws(a *cli.App, flaws []profiles.Flaw) {
	for _, f := range flaws {
		fmt.Fprintln(a.Stderr, "agent: warning: "+output.OneLine(f.Error()))
	}
}

// NewerKeyHint is for an unknown key that does not look like a typing mistake; "" if there is none.
func NewerKeyHint(problems profiles.Problems, version string) string {
	if !slices.ContainsFunc(problems, func(p profiles.Problem) bool { return p.Unknown && p.Meant == "" }) {
		return ""
	}
	return "an unknown key may belong to a newer version of Muster than this one (" + version +
		"). Upgrade Muster, or comment out the key with #"
}
