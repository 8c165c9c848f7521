// Package rotation replaces the fleet's secret without downtime. The certificate authority and the gossip key both
// derive from the secret, so the boards switch in phases, during which they can still talk to each other. Package
// bootstrap decides when a board enters the next phase, and the [Host] applies the result to certificates and gossip.
//
// This package stores the secrets, derives the authorities and keys, and passes the next secret between boards,
// encrypted to an ephemeral key. An expelled board still has the old secret, so the boards also exchange signing keys,
// which let them withhold the next secret from it.
//
// Only the agent's loop may use a [Rotator]. The package starts no goroutines.
package rotation

import (
	"maps"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/peer"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/discovery"
	"muster/internal/problem"
	"muster/profiles"
)

// Host is the part of the agent that a rotation drives.
type Host interface {
	// Recertify issues this board's certificates under an authority, and then calls save. If either fails, the former
	// authority stays in use.
	Recertify(authority *profiles.Authority, save func() error) error
	// Use switches the profile in force and the gossip keys.
	Use(*profiles.Profile, discovery.Secrets) error
}

// Board describes this board during one pass of the loop.
type Board struct {
	ID    string // the ID under which it gossips
	Life  string
	State *bootstrap.State
}

// Rotator holds the fleet's secrets, and carries out the phases of a rotation.
type Rotator struct {
	dir    *statedir.Dir
	router *peer.Router
	host   Host
	log    zerolog.Logger

	secrets  secrets
	coming   *profiles.Authority // of the next secret alone; nil until Next needs it
	keys     keyring
	receiver *profiles.Receiver // decrypts the next secret; nil until it is needed
	askedAt  time.Time          // when a board was last asked for the next secret
}

// Open loads the stored secrets for the installed profile.
func Open(dir *statedir.Dir, installed *profiles.Profile, router *peer.Router, host Host,
	log zerolog.Logger) (*Rotator, error) {
	s, err := openSecrets(dir, installed, log)
	return &Rotator{dir: dir, router: router, host: host, log: log, secrets: s}, err
}

// Profile returns the installed profile with the secret that is in force.
func (r *Rotator) Profile() *profiles.Profile { return r.secrets.InForce(r.secrets.installed) }

// Authority returns the authority that signs this board's certificates.
func (r *Rotator) Authority() (*profiles.Authority, error) { return r.secrets.authority() }

// Next is a board's knowledge of the secret that is to come.
type Next struct {
	Facts     bootstrap.Secrets   // without those from beacons
	Secret    profiles.Secret     // zero: there is none
	Authority *profiles.Authority // trusts no other secret
}

// Next returns the next secret.
func (r *Rotator) Next() Next {
	next := r.secrets.Next(r.secrets.installed)
	if next == nil {
		return Next{Facts: r.Facts(nil)}
	}
	if r.coming == nil {
		r.coming, _ = next.Authority() // without it, only the present secret is admitted
	}
	return Next{r.Facts(nil), next.Secret, r.coming}
}

// Gossip returns the keys that gossip uses and accepts.
func (r *Rotator) Gossip() discovery.Secrets { return r.secrets.gossip() }

// Epoch returns the secret in force and the phase of its rotation.
func (r *Rotator) Epoch() bootstrap.Epoch { return r.secrets.Epoch }

// Replaced returns the names of former secrets, newest first.
func (r *Rotator) Replaced() []string {
	names := []string{}
	for _, former := range r.secrets.Replaced {
		names = append(names, former.Secret)
	}
	return names
}

// Expulsions returns the names of the former secrets that this board has seen an expulsion end, newest first.
func (r *Rotator) Expulsions() (names []string) {
	for _, former := range r.secrets.Replaced {
		if former.Expulsion {
			names = append(names, former.Secret)
		}
	}
	return names
}

// SameFleet reports whether the installed profile belongs to f, under its current or a former secret.
func (r *Rotator) SameFleet(f profiles.Fleet) bool {
	return r.secrets.Same(f, r.secrets.installed.Fleet())
}

// Keys returns this board's key and those of the others; zero until they are read. Callers must not change them.
func (r *Rotator) Keys() statedir.Keys { return r.keys.Keys }

// Facts describes the secrets for the decision. beacons reveal rotations that this board missed while it was off.
func (r *Rotator) Facts(beacons []discovery.ReceivedBeacon) bootstrap.Secrets {
	s := &r.secrets
	facts := bootstrap.Secrets{Epoch: s.Epoch, Replaced: len(s.Replaced) > 0, Strange: r.keys.impersonated}
	if s.Only != nil {
		facts.Only = slices.Sorted(maps.Keys(s.Only))
	}
	_, _, facts.Late, facts.Left = s.missed(beacons)
	return facts
}

// refresh updates the board's state, which was observed at the start of the loop's pass. An action, a command or a
// message may have changed the epoch since then, and a rule that was checked against the old one would not hold.
func (r *Rotator) refresh(b Board) {
	facts := r.Facts(nil)
	b.State.Secret.Epoch, b.State.Secret.Only = facts.Epoch, facts.Only
}

// Sync asks other boards for their keys, and for a next secret that this board lacks.
func (r *Rotator) Sync(b Board) error {
	r.exchangeKeys(b)
	return r.askSecret(b)
}

// Advance enters the next phase.
func (r *Rotator) Advance() error {
	return r.enter(r.secrets.Epoch.Further(), profiles.Secret{}, r.secrets.Only)
}

// CatchUp follows a rotation that happened while this board was off. It calls stopEtcd first: no other member accepts
// the old certificate, and etcd reads its authorities only at startup.
func (r *Rotator) CatchUp(beacons []discovery.ReceivedBeacon, stopEtcd func()) error {
	e, found, late, _ := r.secrets.missed(beacons)
	if !late {
		return nil
	}
	stopEtcd()
	// Beacons carry only the secret of a plain rotation, even if this board went off during an expulsion.
	return r.enter(e, found, nil)
}

// ExpelRefusal returns why the given boards cannot be expelled now.
func (r *Rotator) ExpelRefusal(b Board, expelled []string) problem.Problem {
	r.refresh(b)
	_, refusal := r.keys.followers(b, expelled)
	return refusal
}

// Began reports whether the open rotation or expulsion is the one that a request with this secret would start.
func (r *Rotator) Began(kind bootstrap.Request, secret profiles.Secret) bool {
	return !secret.IsZero() && secret == r.Next().Secret && (kind == bootstrap.RequestExpel) == (r.secrets.Only != nil)
}

// Request starts, finishes or cancels a rotation, or starts one that expels boards. generated is the next secret; zero:
// this board draws it. It returns why the request was refused or failed.
func (r *Rotator) Request(b Board, kind bootstrap.Request, expelled []string,
	generated profiles.Secret) (refusal problem.Problem) {
	r.refresh(b)
	defer r.refresh(b) // the loop may decide before it observes again
	s := &r.secrets
	next, only := s.Epoch, s.Only
	var err error
	switch kind {
	case bootstrap.RequestRotate, bootstrap.RequestExpel:
		if only = nil; kind == bootstrap.RequestExpel {
			only, refusal = r.keys.followers(b, expelled)
		} else {
			refusal = bootstrap.SecretRefusal(*b.State, kind, nil)
		}
		switch {
		case refusal.ID != "":
		case generated.IsZero():
			generated, err = profiles.NewSecret(nil)
		case slices.Contains(append(r.Replaced(), s.Epoch.Secret, s.Epoch.Used()), s.installed.With(generated).SecretName()):
			refusal = problem.SecretUsed.Refuses("the fleet has already used that secret")
		}
		if refusal.ID == "" && err == nil && s.Epoch.Phase == bootstrap.PhaseSpeaks {
			// The expulsion finishes the open rotation first. After a power cut between the two writes, the owner has
			// had no answer, and can repeat the command.
			err = r.Advance()
		}
		if refusal.ID == "" && err == nil {
			next = s.Epoch.WithNext(s.installed.With(generated).SecretName())
		}
	case bootstrap.RequestRotateFinish:
		refusal = bootstrap.SecretRefusal(*b.State, kind, nil)
		next.Finish = true
	case bootstrap.RequestRotateStop:
		refusal = bootstrap.SecretRefusal(*b.State, kind, nil)
		next = next.WithNext("")
	}
	if err == nil && refusal.ID == "" {
		err = r.enter(next, generated, only)
	}
	if err != nil {
		return problem.RequestRefused.Found(err.Error())
	}
	return refusal
}

// enter switches to epoch e. found is the next secret if it is new to this board. only holds the keys of the boards
// that may receive the next secret; nil means all.
//
// A power cut leaves the board in either epoch, because startup derives everything from the stored file. Certificates
// are issued before the file is written: other boards act on the epoch in the gossip metadata, and the new certificates
// work in the old epoch too.
func (r *Rotator) enter(e bootstrap.Epoch, found profiles.Secret, only map[string][]byte) error {
	s := &r.secrets
	next, err := s.Into(e, s.installed, found)
	if err != nil {
		return err
	}
	if next.Only = nil; e.Open() {
		next.Only = only
	}
	coming := secrets{Secrets: next, installed: s.installed}
	authority, err := coming.authority()
	if err != nil {
		return err
	}
	if err := r.host.Recertify(authority, func() error { return r.dir.KeepSecrets(&s.Secrets, next) }); err != nil {
		return err
	}
	if r.coming = nil; e.Phase == bootstrap.PhaseAlone {
		r.log.Info().Str("secret", e.Secret).Str("next", e.Coming()).Msg("this board has saved the progress of " +
			"the secret rotation (secrets appear in the log only as fingerprints)")
	}
	return r.host.Use(r.Profile(), s.gossip())
}
