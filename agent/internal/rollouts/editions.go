package rollouts

import (
	"fmt"

	"muster/agent/control"
	"muster/internal/rollout"
	"muster/internal/settings"
)

// Apply opens an edition of the fleet's settings.
func (s *Service) Apply(a control.EditionOrder) (rollout.Edition, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.ready(); err != nil {
		return rollout.Edition{}, err
	}
	j := s.facts.Record.Journal
	values := settings.Values(a.Values).Only(settings.Rolling)
	if why := s.facts.OrderRefusal(s.decision); why != "" {
		return rollout.Edition{}, refused(why)
	}
	if j.Newest().ID != a.After {
		return rollout.Edition{}, refused("the fleet's settings were changed meanwhile; run the command again")
	}
	if _, err := values.Over(s.fleet.File); err != nil {
		return rollout.Edition{}, refused("with this board's profile file the values are not valid: " + err.Error())
	}
	if n := len(values.String()); n > rollout.MaxEditionText {
		return rollout.Edition{}, refused(fmt.Sprintf("the settings take %d bytes, and at most %d can roll; shorten "+
			"the lists of seeds and boards", n, rollout.MaxEditionText))
	}
	j = j.WithEdition(values.String())
	return j.Newest(), s.order(j, j.Newest().Change().String()+" was ordered")
}

// Editions returns the edition that all boards are to run, and the one before.
func (s *Service) Editions() control.Editions {
	s.mu.Lock()
	defer s.mu.Unlock()
	j := s.facts.Record.Journal
	of := func(e rollout.Edition) control.Edition {
		return control.Edition{Number: e.Number, Values: settings.Parse(e.Text)}
	}
	return control.Editions{Desired: of(j.Desired()), Previous: of(j.Previous()), Newest: j.Newest().ID}
}
