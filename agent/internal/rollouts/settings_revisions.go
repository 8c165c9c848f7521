package rollouts

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/profiles"
)

// Apply opens an edition of the fleet's settings. boards and database are as for Profile.Objections.
func (s *Service) Apply(a control.EditionRequest, boards []settings.Board, database int64) (rollout.Edition, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.ready(); err != nil {
		return rollout.Edition{}, err
	}
	j := s.facts.Record.Journal
	if err := s.facts.RequestProblem(s.decision).Err(); err != nil {
		return rollout.Edition{}, err
	}
	if j.Newest().OriginalID() != a.After {
		return rollout.Edition{}, problem.RunAgain.Refuses("another command changed the fleet's settings in the " +
			"meantime").Err()
	}
	values, err := s.checked(a, boards, database)
	if err != nil {
		return rollout.Edition{}, err
	}
	if n := len(values.String()); n > rollout.MaxEditionText {
		return rollout.Edition{}, problem.SettingsTooLong.Refuses(fmt.Sprintf(
			"the settings are too large to roll out: %d bytes, and the limit is %d", n, rollout.MaxEditionText)).Err()
	}
	j = j.WithEdition(values.String())
	return j.Newest(), s.storeRequest(j, j.Newest().Change().String()+": rollout started")
}

// checked returns the values of a requested edition, unless they cannot work. The command checks too, but it may be of
// another version, and the database grows while it asks the owner.
func (s *Service) checked(a control.EditionRequest, boards []settings.Board, database int64) (settings.Values, error) {
	values, set := settings.Values(a.Values).Only(settings.Rolling), map[string]int{}
	delete(values, rollout.BackKey)
	for key := range values {
		set[key] = 0
	}
	p, err := s.fleet.File.Overlaid(values)
	if before := s.facts.Record.Journal.Previous(); a.Back {
		values, set = settings.Parse(before.Text), nil
		values[rollout.BackKey] = before.Change().ID
		p, err = s.restored()
	}
	if err != nil {
		return nil, refused("the settings are not valid in combination with this board's profile file: " + err.Error())
	}
	if all := p.Objections(set, boards, database); len(all) > 0 {
		return nil, problem.RequestRefused.Found(all[0].Key + ": " + all[0].Why).Because(all[0].Remedy).Err()
	}
	return values, nil
}

// restored returns the profile that this board would run with after `agent profile back`.
func (s *Service) restored() (*profiles.Profile, error) {
	if err := s.ready(); err != nil {
		return nil, err
	}
	r := s.facts.Record
	return overlaid(s.fleet.File, r.OverlayOf(r.Journal.Previous(), s.settings.fit.Base))
}

// Editions returns the edition that all boards are to run, and the one before.
func (s *Service) Editions() control.Editions {
	s.mu.Lock()
	defer s.mu.Unlock()
	j := s.facts.Record.Journal
	of := func(e rollout.Edition) control.Edition {
		values := settings.Parse(e.Text)
		delete(values, rollout.BackKey)
		return control.Edition{Number: e.Number, Values: values}
	}
	all := control.Editions{Desired: of(j.Desired()), Previous: of(j.Previous()), Newest: j.Newest().OriginalID()}
	if p, err := s.restored(); err == nil {
		all.Restored = p.Settings().Only(settings.Rolling)
	}
	return all
}

// Finished returns the settings for a snapshot, with the number and the keys of their revision. Values that are still
// being rolled out are left out, because they may yet be rolled back. Callers must not change the values.
func (s *Service) Finished() (number int64, keys []string, values settings.Values) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.facts.Record.Journal.Finished()
	return e.Number, settings.Parse(e.Text).Keys(), s.settings.finished
}

// Restore makes the settings from a snapshot the fleet's, and applies them to this board from the agent's next start.
// There is no trial, because that would need the cluster, which may in turn need the snapshot's quota. The other boards
// take them as they would any revision that they have missed. number is that of the snapshot's revision.
func (s *Service) Restore(number int64, restored settings.Values) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.ready(); err != nil {
		return err
	}
	before := s.facts.Record
	// A revision overrides local edits of all its keys, so those that it takes over get the values in force.
	values := s.fleet.Profile.Settings().Only(settings.Rolling)
	desired := settings.Parse(before.Journal.Desired().Text)
	maps.DeleteFunc(values, func(key, _ string) bool { return desired[key] == "" })
	maps.Copy(values, restored)
	r := before
	r.Journal = r.Journal.WithRestored(values.String(), number)
	r = r.WithApplied(r.OverlayOf(r.Journal.Newest(), s.settings.fit.Base))
	if !s.store(r) {
		s.facts.Record = before
		return errors.New("cannot save the snapshot's settings to this board's disk: " + s.unsaved)
	}
	s.log("restored", r.Journal.Newest().Change().String()+": restored from the snapshot, with the values of "+
		strings.Join(restored.Keys(), ", "))
	return nil
}

// InForce returns the edition that this board runs with.
func (s *Service) InForce() rollout.Overlay {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.facts.Record.InForce()
}
