package agent

import (
	"slices"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// matchesHardware reports whether the identity on disk was created on this machine.
func (b *board) matchesHardware() bootstrap.Match { return bootstrap.Fits(b.state, b.disk.Hardware) }

// updateFingerprints persists this machine's fingerprints once the identity is known to be its own, because the weak
// ones may change again at the next boot.
func (b *board) updateFingerprints() error {
	if b.disk.Hardware != bootstrap.MatchLikely || b.matchesHardware() != bootstrap.MatchSame {
		return nil
	}
	next := b.record
	next.Fingerprints = b.hardware.Keep(next.Fingerprints)
	next.Changes++
	if err := b.dir.Keep(&b.record, next); err != nil {
		return err
	}
	b.disk.Hardware = b.hardware.Matches(next.Fingerprints)
	b.log.Info().Str("board", next.ID).Msg("this board's MAC address has changed since its last start. It keeps its " +
		"board ID, because no other board uses that ID")
	return nil
}

// claim binds the identity and the data on disk to this machine. If the agent is killed between the two writes, the
// board still holds and the owner repeats the command.
func (b *board) claim(o *requests) error {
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
	o.Request = ""
	b.inspect()
	b.log.Warn().Str("board", next.ID).Str("member", b.disk.Member).
		Msg("the data on this disk was assigned to this board with `agent claim`")
	return nil
}

// gossipID returns the ID under which this board gossips. A card from other hardware must not use that board's ID.
func (b *board) gossipID() string {
	if b.matchesHardware() == bootstrap.MatchOther && b.hardware.BoardID() != "" {
		return b.hardware.BoardID()
	}
	return b.record.ID
}

// noteFormerID records an ID under which this board gossiped before it claimed its current one. Peers remember that ID
// as a board that never returns. A copy that used another board's ID does not record it.
func (b *board) noteFormerID(id string) {
	if id == "" || id == b.gossipID() || b.matchesHardware() != bootstrap.MatchSame {
		return
	}
	b.was = append(slices.DeleteFunc(slices.Clone(b.was), func(o string) bool { return o == id || o == b.gossipID() }),
		id)
}

// formerID returns the former ID that peers may be waiting for: a founder's, or else the latest.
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
