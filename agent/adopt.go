package agent

import (
	"errors"
	"fmt"
	"strconv"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/internal/problem"
	"muster/profiles"
)

// takeAdopted takes ownership of the data that `agent adopt` handed over from a manually configured member, whose
// cluster becomes the fleet's. It resumes after a power cut. It fails while an unfinished adoption has delivered no
// data, so that the agent does not found a second cluster instead.
func (b *board) takeAdopted(p *profiles.Profile, agree *agreement) error {
	given, there, err := b.dir.Handover().Given()
	if err != nil {
		return err
	}
	if !there {
		if resume, unfinished := statedir.Adopting(b.dir.Path()); unfinished {
			return problem.AdoptResume.Remedy(resume).For(
				errors.New("`agent adopt` has not finished taking over the existing etcd member on this board"))
		}
		return nil
	}
	id, err := strconv.ParseUint(given.Cluster, 16, 64)
	if err != nil {
		return fmt.Errorf("the state file that `agent adopt` saved on this board is damaged: invalid cluster ID: %w", err)
	}
	if has := agree.machine.Chosen(); has != nil && has.ClusterID() != id {
		return problem.AdoptOtherCluster.Remedy(given.From).For(fmt.Errorf("the adopted etcd data belongs to cluster "+
			"%s, but this fleet has already created cluster %x", given.Cluster, has.ClusterID()))
	}
	if !b.dir.Handover().Signed(b.record) {
		next := b.record
		next.Record = next.Adopts(statedir.NewLife())
		if id := b.hardware.BoardID(); id != "" && !b.record.Born &&
			b.hardware.Matches(b.record.Fingerprints) != bootstrap.MatchSame {
			// The card was copied before it had a member. The data is this board's, and must not count as a clone's.
			next.ID, next.Fingerprints, next.Origin = id, b.hardware.Fingerprints, bootstrap.Origin{}
		}
		if err := b.dir.Handover().Sign(next); err != nil {
			return err
		}
		if err := b.bind(next, p); err != nil {
			return err
		}
	}
	if err := agree.setLife(founding.Founder{Board: b.record.ID, Life: b.record.Life}); err != nil {
		return err
	}
	if agree.machine.Chosen() == nil { // else the member returns after `agent eject`
		if err := agree.takePlan(founding.Adoption(p.Cluster, id)); err != nil {
			return err
		}
	}
	if err := b.dir.Handover().End(); err != nil {
		return err
	}
	if err := b.dir.Handover().Accept(); err != nil {
		return err
	}
	// The member ran until just now, so no peer can have seen a longer log.
	b.watched = b.record.Life
	b.inspect()
	b.log.Warn().Str("cluster_id", given.Cluster).Str("member_id", b.disk.Member).Str("from", given.From).
		Msg("this board has adopted an existing, manually configured etcd member")
	return nil
}
