package agent

import (
	"slices"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// fits says whether this machine is the one that the identity on disk was made on.
func (s *board) fits() bootstrap.Match { return bootstrap.Fits(s.state, s.disk.Hardware) }

// recognised keeps the fingerprints of this machine once it is clear that the identity is its own:
// the next boot may bring other weak ones.
func (s *board) recognised() error {
	if s.disk.Hardware != bootstrap.MatchLikely || s.fits() != bootstrap.MatchSame {
		return nil
	}
	next := s.record
	next.Fingerprints = s.hardware.Keep(next.Fingerprints)
	next.Changes++
	if err := s.dir.Keep(&s.record, next); err != nil {
		return err
	}
	s.disk.Hardware = s.hardware.Matches(next.Fingerprints)
	s.log.Info().Str("board", next.ID).Msg("this board has another network address since its last start, and no " +
		"other board has its ID: it is the same board")
	return nil
}

// claim takes this machine for the one that the identity and the data on disk belong to. Killed
// between the two writes, the board still holds, and its owner gives the order again.
func (s *board) claim(o *orders) error {
	next := s.record
	next.Fingerprints, next.Origin = slices.Clone(s.hardware.Fingerprints), bootstrap.Origin{}
	if s.disk.State == bootstrap.DiskMember || s.disk.State == bootstrap.DiskDamaged {
		if err := s.dir.SignData(next); err != nil {
			return err
		}
	}
	if err := s.dir.Keep(&s.record, next); err != nil {
		return err
	}
	o.Order = ""
	s.inspect()
	s.log.Warn().Str("board", next.ID).Str("member", s.disk.Member).
		Msg("its owner claimed the data on this disk for this board")
	return nil
}

// gossipID is the ID under which this board gossips: a card that was made on
// other hardware must not speak in that board's name.
func (s *board) gossipID() string {
	if s.fits() == bootstrap.MatchOther && s.hardware.BoardID() != "" {
		return s.hardware.BoardID()
	}
	return s.record.ID
}

// noteFormerID notes an ID under which this board has gossiped before it claimed its present one: the others remember a board
// of that ID, which never comes back. A copy that spoke for another board does not become that one.
func (s *board) noteFormerID(id string) {
	if id == "" || id == s.gossipID() || s.fits() != bootstrap.MatchSame {
		return
	}
	s.was = append(slices.DeleteFunc(slices.Clone(s.was), func(o string) bool { return o == id || o == s.gossipID() }),
		id)
}

// formerID is the one among a board's former IDs that the others may wait for: a founder's, else the last.
func formerID(was []string, plan *founding.Plan) string {
	if len(was) == 0 {
		return ""
	}
	if plan != nil {
		for _, id := range was {
			if _, founder := plan.Founder(id); founder {
				return id
			}
		}
	}
	return was[len(was)-1]
}
