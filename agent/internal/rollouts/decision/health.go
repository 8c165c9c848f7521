package decision

import (
	"slices"
	"strings"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// gateWarnings are the warnings that fail the health gate, unless the board had them before the change.
func gateWarnings() []string { return []string{"local-endpoint", "page"} }

// whyUnhealthy returns why this board currently fails the health check, or "".
func (f Facts) whyUnhealthy() string { return f.diagnosis().Why }

// diagnosis is whyUnhealthy with its cause.
func (f Facts) diagnosis() rollout.Reason {
	if why := f.outOfCluster(); why != "" {
		return rollout.Reason{Cause: rollout.CauseCluster, Why: why}
	}
	t := f.Record.Trial
	if !f.gated() {
		return rollout.Reason{}
	}
	for _, w := range f.State.Warnings {
		if slices.Contains(gateWarnings(), w.ID) && !slices.Contains(strings.Fields(t.Excused), w.ID) {
			return rollout.Reason{Cause: rollout.CauseEndpoint, Why: w.Fault}
		}
	}
	switch why := f.failedCheck(); {
	case why == "":
	case !f.full():
		return rollout.Reason{Cause: rollout.CauseCheck, Why: why}
	case t.Change.Kind != rollout.Settings || !f.Fit.Raises: // a higher quota helps only once all members have it
		return rollout.Reason{Cause: rollout.CauseCluster, Why: why + ", while the database is full"}
	}
	return rollout.Reason{}
}

// gated reports whether the board is compared with its state before the change: in the gate, and after it has missed
// the gate and gone back.
func (f Facts) gated() bool {
	t := f.Record.Trial
	return t.Phase == rollout.Checking || t.Undone && f.awaitsVerdict() || f.owesProof()
}

// outOfCluster returns why this board does not play its part in the cluster, or "".
func (f Facts) outOfCluster() string {
	s := f.State
	role := bootstrap.Role(*s)
	switch {
	case role != "voter" && role != "standby":
		return `its state is "` + s.Row.Words(role) + `"`
	case !bootstrap.QuorumAnswers(*s):
		return "it cannot reach a majority of the voters"
	case role == "voter" && !bootstrap.Healthy(*s):
		return "its member has no leader"
	case role == "voter" && s.Etcd.CatchUp != (bootstrap.CatchUp{}):
		return "its member has not caught up with the etcd leader"
	case f.alone():
		return "no other board answers it over gossip"
	}
	return ""
}

// mustLead reports whether this board is the first voter to be checked with a package. It leads during its gate, so
// that a fault of leaders shows while the old version has a majority. A slow or lossy link excuses it.
func (f Facts) mustLead() bool {
	s, t := f.State, f.Record.Trial
	return t.Phase == rollout.Checking && t.Change.Kind == rollout.Package && bootstrap.Role(*s) == "voter" &&
		s.SteppedDown.IsZero() && s.Link != bootstrap.LinkLossy &&
		!slices.ContainsFunc(s.Cluster.Members, func(m bootstrap.Member) bool {
			p := f.boardOf(m)
			return p != nil && !m.Learner && peer{Peer: p}.runs(t.Change.To)
		})
}

// alone reports whether gossip shows no other board, although the cluster has other members, or this board saw others
// before the change that is being checked.
func (f Facts) alone() bool {
	s, t := f.State, f.Record.Trial
	return !f.hasCompany() && (f.gated() && t.Company ||
		slices.ContainsFunc(s.Cluster.Members, func(m bootstrap.Member) bool { return m.ID != s.Disk.Member }))
}

func (f Facts) hasCompany() bool {
	return slices.ContainsFunc(f.State.Peers, func(p bootstrap.Peer) bool { return p.Alive })
}

// serves reports whether this board's member is a healthy voter among boards that it can see.
func (f Facts) serves() bool { return bootstrap.Healthy(*f.State) && !f.alone() }

// excused returns Trial.Excused for a change that begins now.
func (f Facts) excused() string {
	return strings.Join(slices.DeleteFunc(gateWarnings(), func(name string) bool { return !f.State.Warns(name) }), " ")
}

// overdue reports whether a rebooted board has missed the gate's timeout. Nothing can undo a reboot.
func (f Facts) overdue() bool {
	t := f.Record.Trial
	return t.Phase == rollout.Checking && t.Change.Kind == rollout.Reboot && f.Timers.Healthy.IsZero() &&
		f.lasts(f.Started, t.Gate.Timeout)
}
