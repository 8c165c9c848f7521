package placing

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"muster/agent/statedir"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/profiles"
)

// Effective is the profile that a board starts with.
type Effective struct {
	Profile *profiles.Profile
	// Remembered says that the installed profile cannot be used, and Profile is the one that the agent last ran with.
	Remembered bool
	// Warning says what is wrong with the installed profile and, after a semicolon, what helps; "" nothing is.
	Warning string
	// Problem is the warning with its fields.
	Problem problem.Problem
}

// InEffect reads the profile at path. A board outside a fleet refuses unknown keys, and the error is that of
// profiles.Load. A board in a fleet must not drop out over a file: it ignores unknown keys, and falls back to the
// profile that it last ran with. It fails only if it remembers none.
func InEffect(path, stateDir string) (Effective, error) {
	var p *profiles.Profile
	var unknown profiles.Problems
	data, err := profiles.Read(path)
	if err == nil {
		p, unknown, err = profiles.ParseKnown(path, data)
	}
	if !statedir.InFleet(stateDir) {
		if len(unknown) > 0 {
			return Effective{}, unknown
		}
		return Effective{Profile: p}, err
	}
	if err == nil {
		err = foreign(stateDir, p)
	}
	// To ignore a misspelt "tls" or "peer_port" would cut the board off just as well.
	misspelt := slices.ContainsFunc(unknown, func(k profiles.Problem) bool { return k.Meant != "" })
	if err != nil || misspelt {
		if last, lastErr := statedir.LastProfile(stateDir); lastErr == nil && foreign(stateDir, last) == nil {
			if err == nil {
				err = unknown
			}
			why := unusable(path, err)
			return Effective{Profile: last, Remembered: true, Warning: why.Text(), Problem: why}, nil
		}
	}
	if err != nil {
		return Effective{}, err
	}
	flaw := ignored(path, unknown)
	return Effective{Profile: p, Warning: flaw.Text(), Problem: flaw}, nil
}

// foreign returns a *ForeignFleetError if the board is known to belong to another fleet than p.
func foreign(stateDir string, p *profiles.Profile) error {
	has, err := statedir.FleetOf(stateDir)
	secrets, secretsErr := statedir.SecretsOf(stateDir, p)
	if err != nil || secretsErr != nil || has == nil || secrets.Same(*has, p.Fleet()) {
		return nil
	}
	return &ForeignFleetError{Has: *has, Wants: p.Fleet()}
}

func unusable(path string, err error) problem.Problem {
	const goesOn = ", so this board uses the last profile that worked"
	var problems profiles.Problems
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return problem.ProfileNotUsed.Found(path + " is missing" + goesOn).Because(problem.ProfileDeleted.Remedy())
	case errors.As(err, &problems):
		first := problems[0]
		first.Accepted = ""
		return problem.ProfileNotUsed.Found("the profile cannot be used (" + first.Error() +
			")" + goesOn).Because(problem.ProfileMistakes.Remedy(quote.Shell(path)))
	}
	return problem.ProfileNotUsed.Found(fmt.Sprintf("%s cannot be used (%v)%s", path, err, goesOn))
}

// keysNamed keeps the warning short.
const keysNamed = 5

func ignored(path string, unknown profiles.Problems) problem.Problem {
	if len(unknown) == 0 {
		return problem.Problem{}
	}
	var keys []string
	for _, k := range unknown[:min(len(unknown), keysNamed)] {
		keys = append(keys, fmt.Sprintf("%s (line %d)", k.Key, k.Line))
	}
	if len(unknown) > keysNamed {
		keys = append(keys, "and more")
	}
	return problem.ProfileUnknownKey.Found("this board ignores an unknown key in " + path + ": " + strings.Join(keys, ", "))
}
