package statedir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"muster/bootstrap"
	"muster/internal/wholefile"
	"muster/profiles"
)

// Secrets is epoch.json: how far this board has followed the secrets of its fleet. The agent cannot write the profile,
// so what the fleet has by now lies here. The zero value says that the secret was never changed.
type Secrets struct {
	Epoch   bootstrap.Epoch `json:"epoch"`
	Present Kept            `json:"present,omitzero"` // zero: the profile's own
	Coming  Kept            `json:"coming,omitzero"`
	// Only has the keys of the boards that may have the next secret, by their IDs; nil: all.
	Only map[string][]byte `json:"only,omitempty"`
	// Replaced are all secrets before, the last one first. None may be dropped, because board.json and the installed
	// profile can name any of them.
	Replaced []Replaced `json:"replaced,omitempty"`
}

// Replaced is what is left of a secret that another one has replaced, for boards that were off meanwhile.
type Replaced struct {
	Secret     string `json:"secret"` // its name
	RotationID string `json:"order"`  // the rotation that generated the next one
	Next       []byte `json:"next"`   // the next one, sealed with it; nil: it leads nowhere, because a board was expelled
	// Expulsion marks the secret that an expulsion has ended. A nil Next does not show that: all earlier secrets lose
	// theirs too, and one that was replaced by hand never had it.
	Expulsion bool `json:"expulsion,omitempty"`
}

// Kept is a secret that can be written to a file of the state directory. Whatever prints it gets the masked form.
type Kept struct{ profiles.Secret }

// MarshalJSON reveals the secret.
func (k Kept) MarshalJSON() ([]byte, error) { return json.Marshal(k.Reveal()) }

// UnmarshalJSON reads what MarshalJSON wrote.
func (k *Kept) UnmarshalJSON(b []byte) error {
	var text string
	if err := json.Unmarshal(b, &text); err != nil {
		return err
	}
	s, err := profiles.ParseSecret(text)
	if err != nil {
		return err
	}
	k.Secret = s
	return nil
}

const secretsFile = "epoch.json"

// SecretsOf reads epoch.json for a profile of the board with that state directory, which may hold any secret that the
// fleet ever had. It needs no lock. For the profile of another fleet, and where nothing was changed, the result begins
// with the profile's own secret.
func SecretsOf(path string, p *profiles.Profile) (Secrets, error) {
	begin := Secrets{Epoch: bootstrap.Epoch{Secret: p.SecretName()}}
	var s Secrets
	err := (&Dir{path: path}).read(secretsFile, &s)
	if errors.Is(err, fs.ErrNotExist) {
		s, err = lastSecrets(path), nil
	}
	if s = s.withJoinedSecret(path); err == nil && !s.knows(p.SecretName()) {
		return begin, nil
	}
	if !s.Epoch.Open() {
		// An epoch.json that 0.3.0 or earlier stored can have a cancellation in a later phase. If other boards have
		// gone on, this one fetches the next secret from them again.
		s.Epoch.Phase = bootstrap.PhaseAlone
	}
	return s, err
}

// truncatedAt is the number of former secrets beyond which versions up to 0.5.0 dropped the oldest.
const truncatedAt = 20

// withJoinedSecret restores the name of the secret in board.json to a list that was truncated. It leaves the list alone
// if the board last ran with a secret that is not in it: the file is then out of use, or is left over from another fleet.
func (s Secrets) withJoinedSecret(path string) Secrets {
	if len(s.Replaced) < truncatedAt {
		return s
	}
	joined, err := FleetOf(path)
	if err != nil || joined == nil || s.knows(secretName(*joined)) {
		return s
	}
	if last, err := LastProfile(path); err == nil && !s.knows(last.SecretName()) {
		return s
	}
	s.Replaced = append(s.Replaced, Replaced{Secret: secretName(*joined)})
	return s
}

// lastSecrets stands in for an epoch.json that was lost. board.json names the secret that the board joined with, and
// profile.json has the present one. The result is zero if they are the same, or if one of them is not known.
func lastSecrets(path string) Secrets {
	b, err := RecordOf(path)
	if err != nil || !b.InFleet() {
		return Secrets{}
	}
	last, err := LastProfile(path)
	if err != nil || last.Cluster != b.Fleet.Cluster || last.Fleet() == *b.Fleet {
		return Secrets{}
	}
	former, present := bootstrap.Epoch{Secret: secretName(*b.Fleet)}, last.SecretName()
	return Secrets{Epoch: bootstrap.Epoch{Secret: present}, Present: Kept{last.Secret},
		Replaced: []Replaced{{Secret: former.Secret, RotationID: former.WithNext(present).Next}}}
}

// InForce returns a profile with the secret that the fleet has by now, as far as the board with that state directory
// has followed. It needs no lock.
func InForce(path string, p *profiles.Profile) (*profiles.Profile, error) {
	s, err := SecretsOf(path, p)
	if err != nil {
		return nil, fmt.Errorf("cannot read the current secret: %w", err)
	}
	return s.InForce(p), nil
}

// InUse is InForce for a board that is to join the fleet now: while the secret is changed, that is the one which gossip
// uses.
func InUse(path string, p *profiles.Profile) (*profiles.Profile, error) {
	s, err := SecretsOf(path, p)
	if err != nil {
		return nil, fmt.Errorf("cannot read the secret in use: %w", err)
	}
	if next := s.Next(p); next != nil && s.Epoch.Phase == bootstrap.PhaseSpeaks {
		return next, nil
	}
	return s.InForce(p), nil
}

// knows reports whether a secret is one of this fleet, by its name.
func (s Secrets) knows(name string) bool {
	return name == s.Epoch.Secret || name == s.Epoch.Coming() ||
		slices.ContainsFunc(s.Replaced, func(r Replaced) bool { return r.Secret == name })
}

// BringSecret notes, for the board with that state directory, that the secret of a profile has replaced the one that it
// has. Nothing leads from the former one to it. The agent, which is the reader, goes by it from its next start on.
func BringSecret(path string, has profiles.Fleet, p *profiles.Profile, reader wholefile.Reader) error {
	before, err := readOptional[Secrets](path, secretsFile)
	if err != nil {
		return err
	}
	next := Secrets{Epoch: bootstrap.Epoch{Secret: p.SecretName()}, Present: Kept{p.Secret}}
	rotationID := before.Epoch.WithNext(next.Epoch.Secret).Next
	for _, former := range []string{before.Epoch.Used(), before.Epoch.Secret, secretName(has)} {
		if former != "" && !next.knows(former) {
			next.Replaced = append(next.Replaced, Replaced{Secret: former, RotationID: rotationID})
		}
	}
	next.Replaced = append(next.Replaced, before.Replaced...)
	return wholefile.WriteSealed(reader, filepath.Join(path, secretsFile), next)
}

// secretName names the secret of a fleet, see [bootstrap.Epoch].
func secretName(f profiles.Fleet) string { return f.Fingerprint[:min(len(f.Fingerprint), 8)] }

// Same reports whether a board that belongs to a fleet may have a profile: both are of one fleet, though perhaps of
// times when that had different secrets.
func (s Secrets) Same(has, wants profiles.Fleet) bool {
	return has == wants || has.Cluster == wants.Cluster && s.knows(secretName(has)) &&
		s.knows(secretName(wants))
}

// InForce returns the profile with the present secret of the fleet.
func (s Secrets) InForce(p *profiles.Profile) *profiles.Profile {
	if s.Present.IsZero() || s.Present.Secret == p.Secret {
		return p
	}
	return p.With(s.Present.Secret)
}

// Next returns the profile with the secret that is to come; nil if none is, or if it is not here.
func (s Secrets) Next(p *profiles.Profile) *profiles.Profile {
	if s.Coming.IsZero() || !s.Epoch.Open() {
		return nil
	}
	return p.With(s.Coming.Secret)
}

// Into returns what a board has that goes on in another epoch. p is its profile, and found a secret that it did not
// have before; zero: none. It is an error if the epoch names a secret that is not among them.
func (s Secrets) Into(e bootstrap.Epoch, p *profiles.Profile, found profiles.Secret) (Secrets, error) {
	p = s.InForce(p)
	named := func(name string) Kept {
		for _, secret := range []profiles.Secret{p.Secret, s.Coming.Secret, found} {
			if !secret.IsZero() && p.With(secret).SecretName() == name {
				return Kept{secret}
			}
		}
		return Kept{}
	}
	next := Secrets{Epoch: e, Present: named(e.Secret), Coming: named(e.Coming()), Replaced: s.Replaced}
	if e.Open() {
		next.Only = s.Only
	}
	if next.Present.IsZero() || next.Coming.IsZero() && e.Open() {
		return s, fmt.Errorf("cannot change the secret: this board is missing a secret that rotation step %v requires", e)
	}
	leave := func(former string, to string) {
		rotationID := s.Epoch.WithNext(to).Next
		// A board that was off may have missed that its expulsion was stopped, or that a rotation has followed it.
		left := Replaced{Secret: former, RotationID: rotationID, Expulsion: s.Only != nil && to == s.Epoch.Coming(),
			Next: p.With(named(former).Secret).LeaveNext(named(to).Secret, rotationID)}
		next.Replaced = append([]Replaced{left}, next.Replaced...)
	}
	if used := s.Epoch.Used(); e.Secret != s.Epoch.Secret {
		if used != s.Epoch.Secret {
			leave(s.Epoch.Secret, used)
		}
		if used != e.Secret {
			leave(used, e.Secret)
		}
	}
	if s.Only != nil && e.Secret != s.Epoch.Secret {
		// Whoever has any secret of before could walk along them.
		next.Replaced = slices.Clone(next.Replaced)
		for i := range next.Replaced {
			next.Replaced[i].Next = nil
		}
	}
	return next, nil
}

// KeepSecrets makes next what this board knows of the secrets: on the disk first, then in memory.
func (d *Dir) KeepSecrets(s *Secrets, next Secrets) error {
	if err := d.write(secretsFile, next); err != nil {
		return err
	}
	*s = next
	return nil
}

// RenameDamagedSecrets renames a damaged epoch.json. The board goes on with the secret that it last ran with, and follows
// the others from there.
func (d *Dir) RenameDamagedSecrets() error {
	path := d.Path(secretsFile)
	return wholefile.Rename(path, path+".damaged")
}
