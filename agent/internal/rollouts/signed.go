package rollouts

import (
	"errors"
	"io"
	"slices"

	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/signed"
)

// mostHeard bounds the signatures that one message can make this board check. A journal has one signed request of each
// kind.
const mostHeard = 4

// verify checks a signed request against this board's profile file, which no edition can change. The caller holds s.mu.
func (s *Service) verify(e signed.Envelope) (signed.Verified, error) {
	return signed.Verify(e, s.fleet.File.OwnerKeys, s.fleet.File.Cluster)
}

func envelopeOf(o rollout.SignedRequest) signed.Envelope {
	return signed.Envelope{Text: o.Text, Signature: o.Signature}
}

// trusted returns those of another board's signed requests that are new here and have a valid signature of the owner.
// All their fields come from the signed text. The caller holds s.mu.
func (s *Service) trusted(heard []rollout.SignedRequest) (requests []rollout.SignedRequest) {
	for _, o := range heard[:min(len(heard), mostHeard)] {
		known := func(own rollout.SignedRequest) bool { return own.Text == o.Text }
		if slices.ContainsFunc(s.facts.Record.Journal.SignedRequests, known) {
			continue
		}
		if v, err := s.verify(envelopeOf(o)); err == nil {
			requests = append(requests, v.Entry())
		} else {
			s.config.Log.Debug().Err(err).Msg("ignoring a signed upgrade or reboot from another board, because it " +
				"cannot be verified")
		}
	}
	return requests
}

// CheckSigned returns the signed request if this board would start it now.
func (s *Service) CheckSigned(e signed.Envelope) (signed.Verified, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.checkSigned(e)
}

func (s *Service) checkSigned(e signed.Envelope) (signed.Verified, error) {
	if err := s.ready(); err != nil {
		return signed.Verified{}, err
	}
	v, err := s.verify(e)
	if err != nil {
		return v, refusedFor(err)
	}
	j := s.facts.Record.Journal
	failure, failed := j.Failure(v.Entry().Change())
	switch last := j.SignedRequest(v.Kind); {
	case last.ID == v.ID():
		return v, problem.SignedRepeated.Refuses("this rollout file has already been used, and each rollout needs a " +
			"higher serial number").Err()
	case v.Serial <= last.Serial:
		return v, signed.SerialRefusal(v.Serial, last.Serial).Err()
	case failed:
		return v, problem.SignedFailedBefore.Refuses(failure.String()).Err()
	}
	return v, s.facts.RequestProblem(s.decision).Err()
}

// StartSigned stores the packages of a signed request, and then the request itself, which the other boards learn with
// the journal.
func (s *Service) StartSigned(r io.Reader) (err error) {
	s.follower.starting.Lock()
	defer s.follower.starting.Unlock()
	bundle, err := signed.ReadBundle(r)
	if err != nil {
		return refusedFor(err)
	}
	v, err := s.CheckSigned(bundle.Envelope)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil && len(v.Packages) > 0 {
			s.Packages.Prune()
		}
	}()
	if err := bundle.Packages(v.Request, s.Packages.Put); errors.Is(err, signed.ErrMismatch) {
		return refusedFor(err)
	} else if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := s.checkSigned(bundle.Envelope); err != nil {
		return err
	}
	entry := v.Entry()
	return s.storeRequest(s.facts.Record.Journal.Merge(rollout.Journal{SignedRequests: []rollout.SignedRequest{entry}}),
		entry.Change().String()+": rollout to all boards started")
}
