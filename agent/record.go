package agent

import (
	"errors"

	"muster/agent/statedir"
	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/profiles"
)

// remember writes down what this board must not forget, as soon as it is known: which fleet it is of, and
// [bootstrap.Record.Noted]. What could not be written is written the next time.
func (s *board) remember(p *profiles.Profile) error {
	next := s.record
	if next.Aside == nil {
		next.Record = next.Noted(s.state, s.disk)
	}
	known := p != nil && (s.state.Plan != nil || next.Born)
	if next.Born == s.record.Born && next.Doubted == s.record.Doubted && next.Intent == s.record.Intent &&
		next.Origin == s.record.Origin && (s.record.Fleet != nil || !known) {
		return nil
	}
	return s.bind(next, p)
}

// bind writes board.json, with the fleet in it if there is a profile.
func (s *board) bind(next statedir.Record, p *profiles.Profile) error {
	if p != nil {
		fleet := p.Fleet()
		next.Fleet = &fleet
	}
	return s.dir.Keep(&s.record, next)
}

// begin writes down what this board starts for the first time, before it does.
func (s *board) begin(act bootstrap.Action, p *profiles.Profile) error {
	if in := bootstrap.Begins(act); in != s.record.Intent {
		next := s.record
		next.Intent = in
		if err := s.bind(next, p); err != nil {
			return err
		}
	}
	if act.Clear {
		name, err := s.dir.ClearUnfinished(s.record)
		if err != nil {
			return err
		}
		s.log.Warn().Str("archive", name).Msg("an unfinished data directory was set aside")
	}
	return s.dir.SignData(s.record)
}

// bindFleet writes down, before the first promise, which fleet this board is of.
func (s *board) bindFleet(p *profiles.Profile) error {
	if s.record.Fleet != nil {
		return nil
	}
	return s.bind(s.record, p)
}

// newLifeWithoutRecord makes a board whose founding.json is gone a board with a
// new disk: it may have promised, and does not know what. Its ballots carry the
// life, so that none of the forgotten ones can be used again.
func (s *board) newLifeWithoutRecord() error {
	if s.record.Fleet == nil || s.record.Born || s.record.Intent.Do != "" && s.record.Intent.Do != bootstrap.IntentLeft ||
		s.dir.HasFounding() {
		return nil
	}
	next := s.record
	next.Life = statedir.NewLife()
	before := s.record.Life
	if err := s.dir.Keep(&s.record, next); err != nil {
		return err
	}
	s.log.Warn().Str("life_before", before).Str("life", next.Life).
		Msg("founding.json is gone; this board counts as one with a new disk")
	s.watched = next.Life
	return nil
}

// dropDamagedPlan sets a damaged founding.json aside. What this board promised is forgotten then, so that without data
// it begins a new life before it promises again. The plan is learned from the fleet once more.
func (s *board) dropDamagedPlan() error {
	_, damage := s.dir.Founding()
	if !errors.Is(damage, wholefile.ErrDamaged) {
		return nil
	}
	if err := s.dir.SetFoundingAside(); err != nil {
		return err
	}
	s.log.Warn().Err(damage).Msg("the founding plan is learned from the other boards again; look at this board's disk")
	return nil
}
