// Package placing brings a profile to a board: from a file that its owner names, or from the boot partition of a new
// board. It checks the whole profile first, and gives a board that belongs to a fleet no profile of another one. The
// command line uses it while no agent runs.
package placing

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"muster/agent/statedir"
	"muster/agent/wholefile"
	"muster/profiles"
)

// ForeignFleetError says that this board belongs to another fleet than a
// profile is of: it has a plan or data of that fleet.
type ForeignFleetError struct{ Has, Wants profiles.Fleet }

func (e *ForeignFleetError) Error() string {
	if e.Has.Cluster == e.Wants.Cluster {
		return fmt.Sprintf("this board belongs to cluster %q with another secret (fingerprint %s, the profile's is %s)",
			e.Has.Cluster, e.Has.Fingerprint, e.Wants.Fingerprint)
	}
	return fmt.Sprintf("this board belongs to cluster %q, the profile is for cluster %q", e.Has.Cluster,
		e.Wants.Cluster)
}

// ProfilePath is where the profile of a board lies.
func ProfilePath(configDir string) string { return filepath.Join(configDir, "profile.yaml") }

// ProfileID tells two profiles apart that do not want the same. It holds no
// secret.
func ProfileID(p *profiles.Profile) string { return digest(p.YAML(true))[:16] }

// FromFile validates the profile in file and puts it in place in configDir;
// changed is false if it is there already. It returns profiles.Problems for a
// bad profile, *ForeignFleetError if the board with that state directory
// belongs to another fleet; then nothing was touched.
func FromFile(configDir, stateDir, file string) (changed bool, err error) {
	data, err := profiles.Read(file)
	if err != nil {
		return false, err
	}
	p, err := profiles.Parse(file, data)
	if err != nil {
		return false, err
	}
	if p.SecretFile != "" && !filepath.IsAbs(p.SecretFile) {
		// The path is meant from where the file lies now.
		data = p.Portable()
	}
	return placeText(configDir, stateDir, p, profiles.Text(data))
}

// Instead is FromFile for a board whose owner brings it another secret of its fleet: it was off or expelled when that
// was changed, so it cannot follow by itself. The cluster must have the same name. The board keeps its data: once it
// reaches the others it sees whether that is still of use.
func Instead(configDir, stateDir, file string) (changed bool, err error) {
	changed, err = FromFile(configDir, stateDir, file)
	var foreign *ForeignFleetError
	if !errors.As(err, &foreign) || foreign.Has.Cluster != foreign.Wants.Cluster {
		return changed, err
	}
	p, err := profiles.Load(file)
	if err != nil {
		return false, err
	}
	service, err := serviceReader()
	if err == nil {
		err = statedir.BringSecret(stateDir, foreign.Has, p, service)
	}
	if err != nil {
		return false, fmt.Errorf("place profile: %w", err)
	}
	return FromFile(configDir, stateDir, file)
}

// Renew puts the secret that the fleet has by now into the profile in place: the agent may not write there, and the
// former one is to leave the card.
func Renew(configDir, stateDir string) error {
	target := ProfilePath(configDir)
	data, err := profiles.Read(target)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	p, _, err := profiles.ParseKnown(target, data)
	if err != nil {
		return err
	}
	_, err = placeText(configDir, stateDir, p, data)
	return err
}

// placeText puts a valid profile in place in the text that its owner wrote, with the secret that the fleet has by now.
func placeText(configDir, stateDir string, p *profiles.Profile, data []byte) (changed bool, err error) {
	has, err := statedir.FleetOf(stateDir)
	if err != nil {
		return false, fmt.Errorf("which fleet does this board belong to: %w", err)
	}
	secrets, err := statedir.SecretsOf(stateDir, p)
	if err != nil {
		return false, fmt.Errorf("which secret does this board have: %w", err)
	}
	if has != nil && !secrets.Same(*has, p.Fleet()) {
		return false, &ForeignFleetError{Has: *has, Wants: p.Fleet()}
	}
	if now := secrets.InForce(p).Secret; now != p.Secret && p.SecretFile == "" {
		// Only the secret: the owner's text around it stays.
		data = bytes.ReplaceAll(data, []byte(p.Secret.Reveal()), []byte(now.Reveal()))
	}
	target := ProfilePath(configDir)
	service, err := serviceReader()
	if err != nil {
		return false, fmt.Errorf("place profile: %w", err)
	}
	if old, err := os.ReadFile(target); err == nil && bytes.Equal(old, data) {
		return false, letRead(service, target)
	}
	if err := makeConfigDir(configDir); err != nil {
		return false, fmt.Errorf("place profile: %w", err)
	}
	if err := wholefile.WriteFor(service, target, data); err != nil {
		return false, fmt.Errorf("place profile: %w", err)
	}
	return true, nil
}

// makeConfigDir makes the directory, if need be, one that the service may look
// into, whatever the umask of the caller is.
func makeConfigDir(dir string) error {
	if wholefile.Exists(dir) {
		return nil
	}
	return errors.Join(os.MkdirAll(dir, 0o755), os.Chmod(dir, 0o755))
}

// serviceReader is the service's group, where there is one: a board without the
// package has no such group.
func serviceReader() (wholefile.Reader, error) {
	group, err := user.LookupGroup("_muster")
	if err != nil || os.Geteuid() != 0 {
		return wholefile.Reader{GID: -1, Mode: 0o600}, nil
	}
	gid, err := strconv.Atoi(group.Gid)
	if err != nil {
		return wholefile.Reader{}, fmt.Errorf("group _muster: %w", err)
	}
	return wholefile.Reader{GID: gid, Mode: 0o640}, nil
}

// letRead opens a file that is there to its reader.
func letRead(r wholefile.Reader, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("let the service read: %w", err)
	}
	if err := errors.Join(r.Give(f), f.Close()); err != nil {
		return fmt.Errorf("let the service read: %w", err)
	}
	return nil
}
