package profilefile

import (
	"context"
	"fmt"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/output"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/profiles"
)

// profileFile is this board's profile without the fleet's edition. A fault of the installed file is told on stderr.
func profileFile(a *cli.App) (*profiles.Profile, error) {
	e, err := placing.InEffect(placing.ProfilePath(a.Global.ConfigDir), a.Global.StateDir)
	if e.Warning != "" {
		fmt.Fprintln(a.Stderr, "agent: warning: "+output.OneLine(e.Warning))
	}
	return e.Profile, err
}

// InEffect is the profile that this board starts with: its file under the fleet's edition.
func InEffect(a *cli.App) (*profiles.Profile, error) {
	file, err := profileFile(a)
	if err != nil {
		return nil, err
	}
	p, _ := StoredOverlay(a, file)
	return p, nil
}

// BoardFile is profileFile for the board that the command asks.
func BoardFile(ctx context.Context, a *cli.App) (*profiles.Profile, error) {
	if a.Laptop.Fleet == nil {
		return profileFile(a)
	}
	file, _, err := remoteProfile(ctx, a)
	return file, err
}

// BoardProfile is InEffect for the board that the command asks, with the origins of overlay.
func BoardProfile(ctx context.Context, a *cli.App) (p *profiles.Profile, origins map[string]string, err error) {
	if a.Laptop.Fleet == nil {
		if p, err = profileFile(a); err == nil {
			if s, err := a.Client().Status(ctx); err == nil && s.Fleet != nil && s.Fleet.Profile != "" &&
				s.Fleet.Profile != placing.ProfileID(p) {
				a.Note("warning: the profile file has changed, and these values take effect only when the agent " +
					`restarts. To apply them, run "agent service restart"`)
			}
			p, origins = StoredOverlay(a, p)
		}
		return p, origins, err
	}
	file, o, err := remoteProfile(ctx, a)
	if err == nil {
		p, origins = overlay(a, file, o, nil)
	}
	return p, origins, err
}

// remoteProfile reads a board's profile file, with the secret of --profile, and its edition.
func remoteProfile(ctx context.Context, a *cli.App) (*profiles.Profile, rollout.Overlay, error) {
	said, err := a.Client().Ask(ctx, control.GetProfile)
	if err != nil {
		return nil, said.Overlay, err
	}
	file, err := a.Laptop.Profile.ParseBeside(said.File)
	if err != nil { // not as problems of a file that the owner could correct
		err = fmt.Errorf("the version of Muster on this computer cannot read the board's profile: %v. Install the "+
			"version that the board runs", err)
	}
	return file, said.Overlay, err
}

func StoredOverlay(a *cli.App, file *profiles.Profile) (*profiles.Profile, map[string]string) {
	record, err := statedir.RolloutOf(a.Global.StateDir)
	return overlay(a, file, record.InForce(), err)
}

// overlay lays the edition in force over a profile file, as the agent does. origins says, by key, where a value comes
// from if the two differ. err is why the edition could not be read.
func overlay(a *cli.App, file *profiles.Profile, o rollout.Overlay, err error) (p *profiles.Profile,
	origins map[string]string) {
	edition := settings.Parse(o.Edition.Text)
	ruling := file.Ruling(edition, settings.Parse(o.Base))
	if err == nil {
		p, err = file.Overlaid(ruling)
	}
	if err != nil {
		fmt.Fprintln(a.Stderr, "agent: warning: "+output.OneLine("this command is using only the profile file, which "+
			"may differ from the settings in effect, because the fleet's applied settings cannot be loaded: "+
			err.Error()))
		return file, nil
	}
	own := file.Settings()
	shown := own.Shown()
	origins = map[string]string{}
	for _, key := range own.Differing(edition) {
		if _, rules := ruling[key]; rules && o.Edition.Number == 0 {
			origins[key] = "kept after a rollback of the settings, overriding the file's " + shown[key]
		} else if rules {
			origins[key] = fmt.Sprintf("from settings revision %d, overriding the file's %s", o.Edition.Number,
				shown[key])
		} else {
			origins[key] = fmt.Sprintf("from a later edit of the file, overriding settings revision %d, which has %s",
				o.Edition.Number,
				output.OneLine(settings.Shown(key, edition[key])))
		}
	}
	return p, origins
}
