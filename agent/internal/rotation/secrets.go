package rotation

import (
	"encoding/base64"
	"errors"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/discovery"
	"muster/profiles"
)

// secrets derives authorities and gossip keys from the stored secrets of the fleet.
type secrets struct {
	statedir.Secrets
	installed *profiles.Profile // as installed, whatever secret the fleet has by now
}

// openSecrets reads which secret is in force for the profile in place.
func openSecrets(dir *statedir.Dir, p *profiles.Profile, log zerolog.Logger) (secrets, error) {
	kept, err := statedir.SecretsOf(dir.Path(""), p)
	if errors.Is(err, wholefile.ErrDamaged) {
		log.Error().Err(err).Msg("how far this board has followed the secrets of its fleet is not known any more; " +
			"it begins with the one in its profile")
		if err := dir.SetSecretsAside(); err != nil {
			return secrets{}, err
		}
		kept, err = statedir.SecretsOf(dir.Path(""), p)
	}
	return secrets{Secrets: kept, installed: p}, err
}

// authority is the one by which this board's certificates are made, with the other that is trusted beside it.
func (x *secrets) authority() (*profiles.Authority, error) {
	present, err := x.InForce(x.installed).Authority()
	next := x.Next(x.installed)
	if err != nil || x.Epoch.Phase == bootstrap.PhaseAlone || next == nil {
		return present, err
	}
	coming, err := next.Authority()
	switch {
	case err != nil:
		return nil, err
	case x.Epoch.Phase == bootstrap.PhaseHears:
		return present.Beside(coming), nil
	}
	return coming.After(present)
}

// gossip is what gossip uses, understands, and tells boards that were off.
func (x *secrets) gossip() discovery.Secrets {
	present, next := x.InForce(x.installed), x.Next(x.installed)
	s, replaced := discovery.Secrets{Used: gossipSecret(present)}, x.Replaced
	switch x.Epoch.Phase {
	case bootstrap.PhaseHears:
		s.Also = gossipSecret(next)
	case bootstrap.PhaseSpeaks:
		s.Used, s.Also = gossipSecret(next), s.Used
		left := statedir.Replaced{Secret: x.Epoch.Secret, Order: x.Epoch.Next}
		if x.Only == nil {
			left.Next = present.LeaveNext(next.Secret, x.Epoch.Next)
		}
		replaced = append([]statedir.Replaced{left}, replaced...)
	}
	for i, r := range replaced[:min(len(replaced), len(s.Replaced))] {
		s.Replaced[i] = discovery.Replaced{Secret: r.Secret, Order: r.Order, Gone: r.Secret != x.Epoch.Secret,
			Next: base64.RawURLEncoding.EncodeToString(r.Next)}
	}
	return s
}

// missed is where the others have gone without this board while it was off, as their beacons show, with the secret that
// it needs to follow. Anybody can send a beacon; only who has the secret that this board uses can seal the next with
// it. left says that a beacon leads nowhere, which anybody can make up.
func (x *secrets) missed(beacons []discovery.Sighting) (e bootstrap.Epoch, found profiles.Secret, late, left bool) {
	used := x.InForce(x.installed)
	if x.Epoch.Phase == bootstrap.PhaseSpeaks {
		used = x.Next(x.installed)
	}
	for _, s := range beacons {
		for _, r := range s.Replaced {
			if s.Cluster != used.Cluster || r.Secret != x.Epoch.Used() {
				continue
			}
			sealed, err := base64.RawURLEncoding.DecodeString(r.Next)
			if err != nil || r.Next == "" {
				left = left || r.Next == "" && (r.Gone || x.Epoch.Phase == bootstrap.PhaseAlone)
				continue
			}
			other, replaced := bootstrap.Epoch{Secret: r.Secret, Phase: bootstrap.PhaseSpeaks, Next: r.Order}, ""
			if r.Gone {
				replaced = r.Order
			}
			found, err := used.FindNext(sealed, r.Order)
			if err != nil || used.With(found).SecretName() != other.Coming() {
				continue
			}
			if e, late := x.Epoch.Behind(other, replaced); late {
				return e, found, true, false
			}
		}
	}
	return e, found, false, left
}

func gossipSecret(p *profiles.Profile) discovery.Secret {
	return discovery.Secret{Key: p.GossipKey(), Fingerprint: p.Fingerprint()}
}
