package rotation

import (
	"encoding/base64"
	"errors"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/discovery"
	"muster/internal/wholefile"
	"muster/profiles"
)

// secrets derives authorities and gossip keys from the stored secrets of the fleet.
type secrets struct {
	statedir.Secrets
	installed *profiles.Profile // as installed; its secret may have been replaced since
}

// openSecrets loads the stored secrets. It renames a damaged file and falls back to the last secret in force.
func openSecrets(dir *statedir.Dir, p *profiles.Profile, log zerolog.Logger) (secrets, error) {
	stored, err := statedir.SecretsOf(dir.Path(""), p)
	if errors.Is(err, wholefile.ErrDamaged) {
		log.Error().Err(err).Msg("the stored state of the secret rotation is damaged, so this board falls back to " +
			"the last secret that it used. Check this board's disk, and run `agent status` to see whether it still " +
			"reaches the other boards")
		if err := dir.RenameDamagedSecrets(); err != nil {
			return secrets{}, err
		}
		stored, err = statedir.SecretsOf(dir.Path(""), p)
	}
	return secrets{Secrets: stored, installed: p}, err
}

// authority returns the authority that signs this board's certificates. During a rotation it also trusts the other
// secret's authority.
func (s *secrets) authority() (*profiles.Authority, error) {
	present, err := s.InForce(s.installed).Authority()
	next := s.Next(s.installed)
	if err != nil || s.Epoch.Phase == bootstrap.PhaseAlone || next == nil {
		return present, err
	}
	coming, err := next.Authority()
	switch {
	case err != nil:
		return nil, err
	case s.Epoch.Phase == bootstrap.PhaseHears:
		return present.Beside(coming), nil
	}
	return coming.After(present)
}

// gossip returns the key that gossip uses, the key that it also accepts, and the replaced secrets that beacons announce
// to boards that were off.
func (s *secrets) gossip() discovery.Secrets {
	present, next := s.InForce(s.installed), s.Next(s.installed)
	keys, replaced := discovery.Secrets{Used: gossipSecret(present)}, s.Replaced
	switch s.Epoch.Phase {
	case bootstrap.PhaseHears:
		keys.Also = gossipSecret(next)
	case bootstrap.PhaseSpeaks:
		keys.Used, keys.Also = gossipSecret(next), keys.Used
		left := statedir.Replaced{Secret: s.Epoch.Secret, RotationID: s.Epoch.Next}
		if s.Only == nil {
			left.Next = present.LeaveNext(next.Secret, s.Epoch.Next)
		}
		replaced = append([]statedir.Replaced{left}, replaced...)
	}
	for i, r := range replaced[:min(len(replaced), len(keys.Replaced))] {
		keys.Replaced[i] = discovery.Replaced{Secret: r.Secret, RotationID: r.RotationID, Gone: r.Secret != s.Epoch.Secret,
			Next: base64.RawURLEncoding.EncodeToString(r.Next)}
	}
	return keys
}

// missed searches beacons for a rotation that this board missed while it was off. If late, e is the epoch to enter and
// found its secret. Anyone can send a beacon, but only a holder of this board's secret can encrypt the next one with
// it. left means that a beacon announces a replacement without the next secret; that claim is unauthenticated.
func (s *secrets) missed(beacons []discovery.ReceivedBeacon) (e bootstrap.Epoch, found profiles.Secret, late, left bool) {
	used := s.InForce(s.installed)
	if s.Epoch.Phase == bootstrap.PhaseSpeaks {
		used = s.Next(s.installed)
	}
	for _, beacon := range beacons {
		for _, r := range beacon.Replaced {
			if beacon.Cluster != used.Cluster || r.Secret != s.Epoch.Used() {
				continue
			}
			sealed, err := base64.RawURLEncoding.DecodeString(r.Next)
			if err != nil || r.Next == "" {
				left = left || r.Next == "" && (r.Gone || s.Epoch.Phase == bootstrap.PhaseAlone)
				continue
			}
			other, replaced := bootstrap.Epoch{Secret: r.Secret, Phase: bootstrap.PhaseSpeaks, Next: r.RotationID}, ""
			if r.Gone {
				replaced = r.RotationID
			}
			found, err := used.FindNext(sealed, r.RotationID)
			if err != nil || used.With(found).SecretName() != other.Coming() {
				continue
			}
			if e, late := s.Epoch.Behind(other, replaced); late {
				return e, found, true, false
			}
		}
	}
	return e, found, false, left
}

func gossipSecret(p *profiles.Profile) discovery.Secret {
	return discovery.Secret{Key: p.GossipKey(), Fingerprint: p.Fingerprint()}
}
