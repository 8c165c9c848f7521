package rollouts

import (
	"errors"
	"io"
	"slices"

	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/signed"
)

// mostHeard bounds the signatures that one message can make this board check. A journal has one order of each kind.
const mostHeard = 4

// verify checks an order against this board's profile file, which no edition can change. The caller holds s.mu.
func (s *Service) verify(e signed.Envelope) (signed.Verified, error) {
	return signed.Verify(e, s.fleet.File.OwnerKeys, s.fleet.File.Cluster)
}

func envelopeOf(o rollout.Order) signed.Envelope {
	return signed.Envelope{Text: o.Text, Signature: o.Signature}
}

// trusted returns those of another board's orders that are new here, and that the owner has signed. All their fields
// come from the signed text. The caller holds s.mu.
func (s *Service) trusted(heard []rollout.Order) (orders []rollout.Order) {
	for _, o := range heard[:min(len(heard), mostHeard)] {
		known := func(own rollout.Order) bool { return own.Text == o.Text }
		if slices.ContainsFunc(s.facts.Record.Journal.Orders, known) {
			continue
		}
		if v, err := s.verify(envelopeOf(o)); err == nil {
			orders = append(orders, v.Entry())
		} else {
			s.config.Log.Debug().Err(err).Msg("ignoring a signed upgrade or reboot from another board, because it " +
				"cannot be verified")
		}
	}
	return orders
}

// CheckOrder returns the order if this board would start it now.
func (s *Service) CheckOrder(e signed.Envelope) (signed.Verified, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.checkOrder(e)
}

func (s *Service) checkOrder(e signed.Envelope) (signed.Verified, error) {
	if err := s.ready(); err != nil {
		return signed.Verified{}, err
	}
	v, err := s.verify(e)
	if err != nil {
		return v, refusedFor(err)
	}
	j := s.facts.Record.Journal
	failure, failed := j.Failure(v.Entry().Change())
	switch last := j.Order(v.Kind); {
	case last.ID == v.ID():
		return v, problem.OrderRepeated.Refuses("this rollout file has already been used, and each rollout needs a " +
			"higher serial number").Err()
	case v.Serial <= last.Serial:
		return v, signed.SerialRefusal(v.Serial, last.Serial).Err()
	case failed:
		return v, problem.OrderFailedBefore.Refuses(failure.String()).Err()
	}
	return v, s.facts.OrderProblem(s.decision).Err()
}

// StartOrder stores the packages of a signed order, and then the order, which the other boards learn with the journal.
func (s *Service) StartOrder(r io.Reader) (err error) {
	s.follower.starting.Lock()
	defer s.follower.starting.Unlock()
	bundle, err := signed.ReadBundle(r)
	if err != nil {
		return refusedFor(err)
	}
	v, err := s.CheckOrder(bundle.Envelope)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil && len(v.Packages) > 0 {
			s.Packages.Prune()
		}
	}()
	if err := bundle.Packages(v.Order, s.Packages.Put); errors.Is(err, signed.ErrMismatch) {
		return refusedFor(err)
	} else if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := s.checkOrder(bundle.Envelope); err != nil {
		return err
	}
	entry := v.Entry()
	return s.order(s.facts.Record.Journal.Merge(rollout.Journal{Orders: []rollout.Order{entry}}),
		entry.Change().String()+": rollout to all boards started")
}
