package placing

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"muster/agent/statedir"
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
}

// InEffect reads the profile at path. A board outside a fleet reads it strictly, and the error is that of
// profiles.Load. A board in a fleet must not drop out over a file: it ignores unknown keys, and falls back to the
// profile that it last ran with. It fails only if it remembers none.
func InEffect(path, stateDir string) (Effective, error) {
	if !statedir.InFleet(stateDir) {
		p, err := profiles.Load(path)
		return Effective{Profile: p}, err
	}
	var p *profiles.Profile
	var unknown profiles.Problems
	data, err := profiles.Read(path)
	if err == nil {
		p, unknown, err = profiles.ParseKnown(path, data)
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
			return Effective{Profile: last, Remembered: true, Warning: unusable(path, err)}, nil
		}
	}
	if err != nil {
		return Effective{}, err
	}
	return Effective{Profile: p, Warning: ignored(path, unknown)}, nil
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

func unusable(path string, err error) string {
	const goesOn = ", so this board uses the last profile that worked"
	var problems profiles.Problems
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return path + " is missing" + goesOn + "; `agent join --profile FILE` puts it back, `agent leave` takes " +
			"this board out of its fleet"
	case errors.As(err, &problems):
		first := problems[0]
		first.Accepted = ""
		return fmt.Sprintf("the profile cannot be used (%s)%s; `agent profile check %s` lists every mistake, "+
			"`agent join --profile FILE` puts a good profile in place", strings.ReplaceAll(first.Error(), "; ", ", "),
			goesOn, quote.Shell(path))
	}
	return fmt.Sprintf("%s cannot be used (%v)%s; `agent join --profile FILE` puts this fleet's profile in place",
		path, err, goesOn)
}

// keysNamed keeps the warning short.
const keysNamed = 5

func ignored(path string, unknown profiles.Problems) string {
	if len(unknown) == 0 {
		return ""
	}
	var keys []string
	for _, k := range unknown[:min(len(unknown), keysNamed)] {
		keys = append(keys, fmt.Sprintf("%s (line %d)", k.Key, k.Line))
	}
	if len(unknown) > keysNamed {
		keys = append(keys, "and more")
	}
	return fmt.Sprintf("this board ignores an unknown key in %s: %s; if the key belongs to a newer version of "+
		"Muster, upgrade this board, otherwise correct or remove it", path, strings.Join(keys, ", "))
}
