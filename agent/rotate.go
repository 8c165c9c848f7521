package agent

import (
	"maps"
	"slices"

	"muster/bootstrap"
	"muster/profiles"
)

// changeSecret carries out an order about the secret.
func (f *fleet) changeSecret(s *self, what bootstrap.Order, expelled []string) (refusal string) {
	x := &f.secrets
	next, drawn, only := x.Epoch, profiles.Secret{}, x.Only
	var err error
	switch what {
	case bootstrap.OrderRotate, bootstrap.OrderExpel:
		if only = nil; what == bootstrap.OrderExpel {
			only, refusal = f.keys.followers(s, expelled)
		} else {
			refusal = bootstrap.RotateRefusal(s.state)
		}
		if refusal == "" {
			drawn, err = profiles.NewSecret(nil)
		}
		if refusal == "" && err == nil {
			next = next.Order(x.placed.With(drawn).SecretName())
		}
	case bootstrap.OrderRotateFinish:
		refusal = bootstrap.FinishRefusal(s.state)
		next.Finish = true
	case bootstrap.OrderRotateStop:
		refusal = bootstrap.StopRefusal(s.state)
		next = next.Order("")
	}
	if err == nil && refusal == "" {
		err = f.enter(s, next, drawn, only)
	}
	if err != nil {
		return err.Error()
	}
	return refusal
}

// enter goes on in another epoch. A power cut at any moment leaves a board that is in the one or in the other: at its
// start all follows from the file. The certificates come first, because the others go by what the badge shows: those of
// the next epoch work in this one too.
//
// only are the keys of the boards that may have the next secret; nil: all.
func (f *fleet) enter(s *self, e bootstrap.Epoch, found profiles.Secret, only map[string][]byte) error {
	x := &f.secrets
	next, err := x.Into(e, x.placed, found)
	if err != nil {
		return err
	}
	if next.Only = nil; e.Open() {
		next.Only = only
	}
	coming := secrets{Secrets: next, placed: x.placed}
	before := f.certificates.authority
	if f.certificates.authority, err = coming.authority(); err == nil {
		err = f.certify(s)
	}
	if err == nil {
		err = s.dir.KeepSecrets(&x.Secrets, next)
	}
	if err != nil {
		f.certificates.authority = before
		return err
	}
	f.profile = x.InForce(x.placed)
	if f.page != nil {
		f.page.SetToken(pageToken(f.profile))
	}
	if e.Phase == bootstrap.PhaseAlone {
		s.log.Info().Str("secret", e.Secret).Str("next", e.Coming()).Msg("the secrets of this fleet")
	}
	if f.others.gossip == nil {
		return nil
	}
	return f.others.gossip.SetSecrets(x.spoken())
}

// secretFacts are what the decision is told of the secrets.
func (f *fleet) secretFacts(r *runner) bootstrap.Secrets {
	x := &f.secrets
	s := bootstrap.Secrets{Epoch: x.Epoch, Replaced: len(x.Replaced) > 0, Strange: f.keys.strange}
	if x.Only != nil {
		s.Only = slices.Sorted(maps.Keys(x.Only))
	}
	if r.proc == bootstrap.ProcStarting || r.proc == bootstrap.ProcRunning {
		s.Runs = x.runs
	}
	_, _, s.Late, s.Left = x.behind(f.others.sightings())
	s.Looks = f.others.gossip != nil && f.others.gossip.Looks()
	return s
}
