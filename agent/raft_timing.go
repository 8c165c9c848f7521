package agent

import (
	"time"

	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/profiles"
)

// raftTiming are the heartbeat and the election timeout that etcd is started with: the
// profile's, else the plan's for a founder, else pace, the fleet's.
func raftTiming(e profiles.Etcd, pace bootstrap.Pace, plan *founding.Plan) (heartbeat, election time.Duration) {
	if e.Heartbeat != 0 {
		return e.Heartbeat, e.Election
	}
	pace = bootstrap.StartPace(plan, pace)
	return pace.Heartbeat(), pace.Election()
}

// timingFacts is what this board knows of the fleet's pace.
func (f *fleet) timingFacts(b *board, child *supervisor.Etcd, peers []bootstrap.Peer) bootstrap.Pacing {
	p := bootstrap.Pacing{Fixed: f.profile.Etcd.Heartbeat != 0, Kept: b.record.Pace, Own: measures(b.speed, 0)}
	if child.Running() {
		p.Runs = bootstrap.Pace(child.Config().Heartbeat.Milliseconds())
	}
	if g := f.peers.gossip; g != nil {
		far, trips := time.Duration(0), g.Trips()
		for _, peer := range peers {
			if peer.Data {
				// The way to a board without a member is nothing to etcd.
				far = max(far, trips[peer.ID])
			}
		}
		p.Own.Trip = rttStep(far)
	}
	return p
}

// saveRaftTiming writes the fleet's pace down when it is another than the one that a
// restart would go by.
func (b *board) saveRaftTiming() error {
	pace := bootstrap.Unkept(b.state)
	if pace == 0 {
		return nil
	}
	before := b.state.Pacing.Kept
	next := b.record
	next.Pace = pace
	if err := b.dir.Keep(&b.record, next); err != nil {
		return err
	}
	b.log.Info().Dur("heartbeat_ms", pace.Heartbeat()).Dur("election_ms", pace.Election()).
		Dur("heartbeat_before_ms", before.Heartbeat()).
		Msg("the fleet has another pace")
	return nil
}

// measures are what this board measured; trip is the way to the others in ms.
func measures(disk statedir.DiskSpeed, trip int) bootstrap.Measures {
	return bootstrap.Measures{Sync: disk.OnBadge(), Used: disk.Used(), Trip: trip}
}

// rttSteps are what the badge tells of round trips, in milliseconds: so few that a
// badge does not change all the time, and no pace lies between two.
var rttSteps = [...]int{10, 50, 100, 200, 500, 1000}

// rttStep is the first step that is as long as d, the last one at most; 0 for 0,
// which is not known.
func rttStep(d time.Duration) int {
	if d == 0 {
		return 0
	}
	for _, ms := range rttSteps {
		if d <= time.Duration(ms)*time.Millisecond {
			return ms
		}
	}
	return rttSteps[len(rttSteps)-1]
}
