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
	"muster/internal/durable"
	"muster/internal/wholefile"
	"muster/profiles"
)

// ForeignFleetError means that this board has a founding plan or data of another fleet than the profile's.
type ForeignFleetError struct{ Has, Wants profiles.Fleet }

func (e *ForeignFleetError) Error() string {
	if e.Has.Cluster == e.Wants.Cluster {
		return fmt.Sprintf("this board belongs to cluster %q, but has a different secret than the profile "+
			"(fingerprint %s on the board, %s in the profile)",
			e.Has.Cluster, e.Has.Fingerprint, e.Wants.Fingerprint)
	}
	return fmt.Sprintf("this board belongs to cluster %q, but the profile is for cluster %q", e.Has.Cluster,
		e.Wants.Cluster)
}

// ProfilePath returns the path of a board's installed profile.
func ProfilePath(configDir string) string { return filepath.Join(configDir, "profile.yaml") }

// FromFile validates the profile in file and installs it in configDir. changed is false if the installed profile
// had the same settings, in whatever spelling. The error is profiles.Problems for an invalid profile, and
// *ForeignFleetError if the board belongs to another fleet; in both cases nothing was changed.
func FromFile(configDir, stateDir, file string) (changed bool, err error) {
	data, err := profiles.Read(file)
	if err != nil {
		return false, err
	}
	return placeFile(configDir, stateDir, file, data)
}

// placeFile validates and installs the contents of a profile's file.
func placeFile(configDir, stateDir, file string, data []byte) (changed bool, err error) {
	if data, err = profiles.ForInstall(file, data); err != nil {
		return false, err
	}
	p, err := profiles.Parse(file, data)
	if err != nil {
		return false, err
	}
	return placeText(configDir, stateDir, p, data)
}

// Instead is like FromFile, but accepts a different secret for a cluster of the same name. It serves a board that was
// off or expelled during a secret rotation and cannot catch up by itself. The board keeps its data, and learns from the
// other boards whether that data is still usable.
func Instead(configDir, stateDir, file string) (changed bool, err error) {
	data, err := profiles.Read(file)
	if err != nil {
		return false, err
	}
	return FromText(configDir, stateDir, file, data, true)
}

// FromText is FromFile, or Instead, for a profile that has been read. file is as for profiles.Parse.
func FromText(configDir, stateDir, file string, data []byte, instead bool) (changed bool, err error) {
	changed, err = placeFile(configDir, stateDir, file, data)
	var foreign *ForeignFleetError
	if !instead || !errors.As(err, &foreign) || foreign.Has.Cluster != foreign.Wants.Cluster {
		return changed, err
	}
	p, err := profiles.Parse(file, data)
	if err != nil {
		return false, err
	}
	if err := statedir.BringSecret(stateDir, foreign.Has, p, serviceReader()); err != nil {
		return false, fmt.Errorf("cannot install the profile: %w", err)
	}
	if changed, err = placeFile(configDir, stateDir, file, data); err != nil {
		return false, fmt.Errorf("%w. The new secret is already stored, and the agent uses it from its next start. "+
			"Fix the cause, and run the same command again", err)
	}
	return changed, nil
}

// Renew writes the fleet's current secret into the installed profile, which removes the previous secret from the card.
// The agent itself may not write that file.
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

// ErrIdentity reports that board.json is damaged, so the board's fleet is not known.
var ErrIdentity = errors.New("the file that stores this board's identity cannot be used")

// placeText installs a valid profile as its owner wrote it, but with the fleet's current secret.
func placeText(configDir, stateDir string, p *profiles.Profile, data []byte) (changed bool, err error) {
	has, err := statedir.FleetOf(stateDir)
	if errors.Is(err, wholefile.ErrDamaged) {
		return false, fmt.Errorf("%w: %w", ErrIdentity, err)
	}
	if err != nil {
		return false, fmt.Errorf("cannot determine which fleet this board belongs to: %w", err)
	}
	secrets, err := statedir.SecretsOf(stateDir, p)
	if err != nil {
		return false, fmt.Errorf("cannot determine which secret this board uses: %w", err)
	}
	if has != nil && !secrets.Same(*has, p.Fleet()) {
		return false, &ForeignFleetError{Has: *has, Wants: p.Fleet()}
	}
	if now := secrets.InForce(p).Secret; now != p.Secret && p.SecretFile == "" {
		// Only the secret: the owner's text around it stays.
		data = bytes.ReplaceAll(profiles.Text(data), []byte(p.Secret.Reveal()), []byte(now.Reveal()))
		p = p.With(now)
	}
	target := ProfilePath(configDir)
	service := serviceReader()
	if old, err := os.ReadFile(target); err == nil && bytes.Equal(old, data) {
		return false, letRead(service, target)
	}
	old, err := profiles.Load(target)
	changed = err != nil || !old.Equal(p) || old.SecretFile != p.SecretFile
	if err := makeConfigDir(configDir); err != nil {
		return false, fmt.Errorf("cannot install the profile: %w", err)
	}
	if err := wholefile.WriteFor(service, target, data); err != nil {
		return false, fmt.Errorf("cannot install the profile: %w", err)
	}
	return changed, nil
}

// makeConfigDir creates the directory if needed, readable by the service regardless of the caller's umask.
func makeConfigDir(dir string) error { return durable.MkdirAll(dir, 0o755) }

// serviceReader returns the permissions that let the service's group read a file. Without root, or on a board without
// that group, only the file's owner may read it.
func serviceReader() wholefile.Reader {
	group, err := user.LookupGroup("_muster")
	if err != nil || os.Geteuid() != 0 {
		return wholefile.Private()
	}
	gid, _ := strconv.Atoi(group.Gid) // package user finds no group whose ID is not a number
	return wholefile.Reader{GID: gid, Mode: 0o640}
}

// letRead grants r read access to an existing file.
func letRead(r wholefile.Reader, path string) error {
	if r.Has(path) {
		return nil // an agent must also start on a read-only card
	}
	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("cannot give the muster service read access to its configuration: %w", err)
	}
	if err := errors.Join(r.Give(f), f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("cannot give the muster service read access to its configuration: %w", err)
	}
	return nil
}
