package agent

import (
	"fmt"
	"strconv"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/profiles"
)

// takeAdopted takes data for this board's own that `agent adopt` has brought: that of a member which was set up by hand.
// Its cluster is the fleet's from then on. After a power cut the next start goes on. It fails while an adoption is
// unfinished and has brought no data, so that the agent founds no cluster in the place of that one.
func (s *board) takeAdopted(p *profiles.Profile, agree *agreement) error {
	given, there, err := s.dir.Handover().Given()
	if err != nil {
		return err
	}
	if !there {
		if resume, unfinished := statedir.Adopting(s.dir.Path()); unfinished {
			return fmt.Errorf("the adoption of this board's etcd member is not finished; run `%s`", resume)
		}
		return nil
	}
	id, err := strconv.ParseUint(given.Cluster, 16, 64)
	if err != nil {
		return fmt.Errorf("adopted data: %w", err)
	}
	if has := agree.machine.Chosen(); has != nil && has.ClusterID() != id {
		return fmt.Errorf("the adopted data belongs to cluster %s, and this fleet has founded cluster %x; "+
			"`agent adopt --undo` goes back to the server in %s", given.Cluster, has.ClusterID(), given.From)
	}
	if !s.dir.Handover().Signed(s.record) {
		next := s.record
		next.Record = next.Adopts(statedir.NewLife())
		if id := s.hardware.BoardID(); id != "" && !s.record.Born &&
			s.hardware.Matches(s.record.Fingerprints) != bootstrap.MatchSame {
			// The card was copied before it had a member. The data is this board's, and must not count as a clone's.
			next.ID, next.Fingerprints, next.Origin = id, s.hardware.Fingerprints, bootstrap.Origin{}
		}
		if err := s.dir.Handover().Sign(next); err != nil {
			return err
		}
		if err := s.bind(next, p); err != nil {
			return err
		}
	}
	if err := agree.reborn(founding.Founder{Board: s.record.ID, Life: s.record.Life}); err != nil {
		return err
	}
	if agree.machine.Chosen() == nil { // else the member returns after `agent eject`
		if err := agree.takePlan(founding.Adoption(p.Cluster, id)); err != nil {
			return err
		}
	}
	if err := s.dir.Handover().End(); err != nil {
		return err
	}
	if err := s.dir.Handover().Accept(); err != nil {
		return err
	}
	// Nobody else can have seen it further: it ran until just now.
	s.watched = s.record.Life
	s.inspect()
	s.log.Warn().Str("cluster_id", given.Cluster).Str("member_id", s.disk.Member).Str("from", given.From).
		Msg("this board has taken over a member that was set up by hand")
	return nil
}
