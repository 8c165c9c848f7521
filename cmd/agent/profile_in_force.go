package main

import (
	"fmt"

	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/output"
	"muster/internal/settings"
	"muster/profiles"
)

// profileFile is this board's profile without the fleet's edition. A fault of the installed file is told on stderr.
func (a *app) profileFile() (*profiles.Profile, error) {
	e, err := placing.InEffect(placing.ProfilePath(a.global.configDir), a.global.stateDir)
	if e.Warning != "" {
		fmt.Fprintln(a.stderr, "agent: warning: "+output.OneLine(e.Warning))
	}
	return e.Profile, err
}

// profileInEffect is the profile that this board starts with: its file under the fleet's edition.
func (a *app) profileInEffect() (*profiles.Profile, error) {
	file, err := a.profileFile()
	if err != nil {
		return nil, err
	}
	p, _ := a.overlay(file)
	return p, nil
}

// overlay lays the edition in force over a profile file, as the agent does. origins says, by key, where a value comes
// from if the two differ.
func (a *app) overlay(file *profiles.Profile) (p *profiles.Profile, origins map[string]string) {
	record, err := statedir.RolloutOf(a.global.stateDir)
	o := record.InForce()
	edition := settings.Parse(o.Edition.Text)
	ruling := file.Ruling(edition, settings.Parse(o.Base))
	if err == nil {
		p, err = file.Overlaid(ruling)
	}
	if err != nil {
		fmt.Fprintln(a.stderr, "agent: warning: "+output.OneLine("the fleet's settings are left out: "+err.Error()))
		return file, nil
	}
	own := file.Settings()
	origins = map[string]string{}
	for _, key := range own.Differing(edition) {
		if _, rules := ruling[key]; rules && o.Edition.Number == 0 {
			origins[key] = "kept when an edition was taken back; the file has " + own[key]
		} else if rules {
			origins[key] = fmt.Sprintf("from edition %d; the file has %s", o.Edition.Number, own[key])
		} else {
			origins[key] = fmt.Sprintf("from the file, changed after edition %d, which has %s", o.Edition.Number,
				output.OneLine(edition[key]))
		}
	}
	return p, origins
}
