package statedir

import (
	"fmt"

	"muster/bootstrap"
	"muster/internal/durable"
	"muster/internal/wholefile"
	"muster/profiles"
)

const profileFile = "profile.json"

// lastProfile is profile.json: the profile that the agent last ran with, with the fleet's present secret. The board
// starts with it when the installed profile cannot be used.
type lastProfile struct {
	Text string `json:"text"`
}

// InFleet reports whether the board belongs to a fleet and has not left it.
func (b Record) InFleet() bool { return b.Fleet != nil && b.Intent.Do != bootstrap.IntentLeft }

// InFleet is [Record.InFleet] for the board with that state directory; false if that is not known. It needs no lock.
func InFleet(path string) bool {
	b, err := (&Dir{path: path}).Identity()
	return err == nil && b.InFleet()
}

// LastProfile reads what KeepProfile wrote in that state directory. It needs no lock.
func LastProfile(path string) (*profiles.Profile, error) {
	d := &Dir{path: path}
	var last lastProfile
	if err := d.read(profileFile, &last); err != nil {
		return nil, err
	}
	// A newer version may have written it.
	p, _, err := profiles.ParseKnown(d.Path(profileFile), []byte(last.Text))
	return p, err
}

// LastProfilePath names the file that KeepProfile writes.
func (d *Dir) LastProfilePath() string { return d.Path(profileFile) }

// KeepProfile remembers the profile that the agent runs with. It writes only if that has changed.
func (d *Dir) KeepProfile(p *profiles.Profile) error {
	if last, err := LastProfile(d.path); err == nil && last.Equal(p) {
		return nil
	}
	return d.write(profileFile, lastProfile{Text: string(p.Portable())})
}

// ForgetProfile removes the remembered profile, and with it this copy of the secret.
func (d *Dir) ForgetProfile() error {
	path := d.Path(profileFile)
	if !wholefile.Exists(path) {
		return nil // removing no file also waits for a disk that hangs, and fails on a read-only one
	}
	if err := d.guarded(func() error { return durable.Remove(path) }); err != nil {
		return fmt.Errorf("cannot remove the fallback copy of the profile: %w", err)
	}
	return nil
}
