package doctor

import (
	"slices"
	"strings"

	"muster/agent/control"
	"muster/internal/problem"
)

// capacity says what the smallest voter holds, unless a warning about memory would contradict an "ok".
func capacity(r control.Reports, found []Finding) []Finding {
	if r.Capacity == nil ||
		slices.ContainsFunc(found, func(f Finding) bool { return strings.HasPrefix(f.ID, "memory") }) {
		return nil
	}
	return []Finding{FindingAt(nil, problem.SmallestVoter.Fine(r.Capacity.Words()))}
}

// outOfMemory finds the voters whose lack of memory has cost the quorum. Their etcd keeps restarting, so the probes
// alone would blame their ports.
func outOfMemory(f fleet) causes {
	if f.unasked || f.outage == nil || f.outage.Cause != control.OutageMemory || len(f.where((*board).hasQuorum)) > 0 {
		return nil
	}
	names := f.outage.Boards
	return causes{{out: f.where(func(b *board) bool { return slices.Contains(names, b.Name) }),
		Finding: FindingAt(names, problem.QuorumStarved.Found("there is not enough memory on "+join(names)+
			", so the kernel keeps killing etcd").
			Because(f.outage.Remedy().As(problem.VotersStarved)))}}
}
