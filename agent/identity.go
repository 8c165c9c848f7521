package agent

import (
	"slices"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// fits says whether this machine is the one that the identity on disk was made on.
func (b *board) fits() bootstrap.Match { return bootstrap.Fits(b.state, b.disk.Hardware) }

// recognised keeps the fingerprints of this machine once it is clear that the identity is its own:
// the next boot may bring other weak ones.
func (b *board) updateFingerprints() error {
	if b.disk.Hardware != bootstrap.MatchLikely || b.fits() != bootstrap.MatchSame {
		return nil
	}
	next := b.record
	next.Fingerprints = b.hardware.Keep(next.Fingerprints)
	next.Changes++
	if err := b.dir.Keep(&b.record, next); err != nil {
		return err
	}
	b.disk.Hardware = b.hardware.Matches(next.Fingerprints)
	b.log.Info().Str("board", next.ID).Msg("this board has another network address since its last start, and no " +
		"other board has its ID: it is the same board")
	return nil
}

// claim takes this machine for the one that the identity and the data on disk belong to. Killed
// between the two writes, the board still holds, and its owner gives the order again.
func (b *board) claim(o *orders) error {
	next := b.record
	next.Fingerprints, next.Origin = slices.Clone(b.hardware.Fingerprints), bootstrap.Origin{}
	if b.disk.State == bootstrap.DiskMember || b.disk.State == bootstrap.DiskDamaged {
		if err := b.dir.SignData(next); err != nil {
			return err
		}
	}
	if err := b.dir.Keep(&b.record, next); err != nil {
		return err
	}
	o.Order = ""
	b.inspect()
	b.log.Warn().Str("board", next.ID).Str("member", b.disk.Member).
		Msg("its owner claimed the data on this disk for this board")
	return nil
}

// gossipID is the ID under which this board gossips: a card that was made on
// other hardware must not speak in that board's name.
func (b *board) gossipID() string {
	if b.fits() == bootstrap.MatchOther && b.hardware.BoardID() != "" {
		return b.hardware.BoardID()
	}
	return b.record.ID
}

// noteFormerID notes an ID under which this board has gossiped before it claimed its present one: the others remember a board
// of that ID, which never comes back. A copy that spoke for another board does not become that one.
func (b *board) noteFormerID(id string) {
	if id == "" || id == b.gossipID() || b.fits() != bootstrap.MatchSame {
		return
	}
	b.was = append(slices.DeleteFunc(slices.Clone(b.was), func(o string) bool { return o == id || o == b.gossipID() }),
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
