package agent

import (
	"muster/agent/postgresql/decision"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/rollout"
)

// dropLeftovers makes a recovery drop the reports of boards that are not in the fleet. An offline board may return, and
// its report is the only sign that it has PostgreSQL.
func dropLeftovers(r *etcd.Remaking, self bootstrap.Self, others []bootstrap.Peer) {
	r.DropPrefixes, r.KeepKeys = decision.ReportPrefixes(), decision.ReportKeys(self.ID, self.Name)
	for _, p := range others {
		if p.Left {
			continue
		}
		r.KeepKeys = append(r.KeepKeys, decision.ReportKeys(p.ID, p.Name)...)
		// Without its lock, a version or a setting that may have killed this board would go on to the survivors.
		if m := rollout.ParseMetadata(p.Rollout); !p.Alive && m.Step.Holds() && m.Kind != rollout.Reboot {
			r.KeepRolloutLock = true
		}
	}
}
