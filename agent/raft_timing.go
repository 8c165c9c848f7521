package agent

import (
	"time"

	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/profiles"
)

// raftTiming returns the heartbeat interval and election timeout for starting etcd: the profile's if set, else the
// plan's for a founder, else the fleet's.
func raftTiming(e profiles.Etcd, timing bootstrap.RaftTiming, plan *founding.Plan) (heartbeat, election time.Duration) {
	if e.Heartbeat != 0 {
		return e.Heartbeat, e.Election
	}
	timing = bootstrap.StartRaftTiming(plan, timing)
	return timing.Heartbeat(), timing.Election()
}

// timingFacts collects the inputs for choosing the raft timing.
func (f *fleet) timingFacts(b *board, child *supervisor.Etcd, peers []bootstrap.Peer) bootstrap.TimingInputs {
	p := bootstrap.TimingInputs{Fixed: f.profile.Etcd.Heartbeat != 0, Kept: b.record.RaftTiming, Own: measures(b.speed, 0)}
	if child.Running() {
		p.Runs = bootstrap.RaftTiming(child.Config().Heartbeat.Milliseconds())
	}
	if g := f.peers.gossip; g != nil {
		far, trips := time.Duration(0), g.Trips()
		for _, peer := range peers {
			if peer.Data {
				// Latency to a board without a member does not affect etcd.
				far = max(far, trips[peer.ID])
			}
		}
		p.Own.Trip = rttStep(far)
	}
	return p
}

// saveRaftTiming persists the fleet's raft timing if a restart would otherwise use a different one.
func (b *board) saveRaftTiming() error {
	timing := bootstrap.Unkept(b.state)
	if timing == 0 {
		return nil
	}
	before := b.state.TimingInputs.Kept
	next := b.record
	next.RaftTiming = timing
	if err := b.dir.Keep(&b.record, next); err != nil {
		return err
	}
	b.log.Info().Dur("heartbeat_ms", timing.Heartbeat()).Dur("election_ms", timing.Election()).
		Dur("heartbeat_before_ms", before.Heartbeat()).
		Msg("the fleet's raft timing (heartbeat interval and election timeout) has changed. No action is needed")
	return nil
}

// measures returns this board's measurements. trip is the round-trip time to its peers in milliseconds.
func measures(disk statedir.DiskSpeed, trip int) bootstrap.Measures {
	return bootstrap.Measures{Sync: disk.Published(), Used: disk.Used(), Trip: trip}
}

// rttSteps are the round-trip times that the gossip metadata can show, in milliseconds. They are coarse so that the
// metadata rarely changes, and no raft timing lies between two steps.
var rttSteps = [...]int{10, 50, 100, 200, 500, 1000}

// rttStep rounds d up to a step, at most the last one. 0 means unknown and stays 0.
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
