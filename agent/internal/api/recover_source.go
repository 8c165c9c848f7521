package api

import (
	"cmp"
	"fmt"
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

// recoveryPlan says which board is to carry out an operator's recovery, and which request that board gets.
type recoveryPlan struct {
	board   string
	request ForwardedRecovery
	source  control.RecoverySource
	// refusal is set if a newer source stands in the way. The request is then only a check, because any other reason
	// against a recovery comes first. A board with 0.5.0 would not refuse by itself.
	refusal problem.Problem
	state   bootstrap.State // with the request's arguments
}

// planRecovery finds the source of a recovery. reports starts with this board's.
func planRecovery(s bootstrap.State, r control.Recovery, reports []control.Report) recoveryPlan {
	s.Succession = bootstrap.Succession{Gone: r.Gone, Survivors: map[string]bootstrap.LogPosition{},
		Revisions: map[string]int64{}}
	s.LeastQuota, s.LeastQuotaOn = leastQuota(reports)
	for _, report := range reports {
		if report.LastEntry != nil {
			s.Survivors[report.Board] = *report.LastEntry
			s.Revisions[report.Board] = report.StoredRevision
		}
	}
	s.Ledger.Snapshots = withoutOlderBoards(s.Ledger.Snapshots, reports)

	p := recoveryPlan{state: s, request: ForwardedRecovery{Check: r.Check, Succession: s.Succession}}
	var source bootstrap.Source
	named := slices.IndexFunc(reports, func(b control.Report) bool { return r.From == b.Name || r.From == b.Board })
	switch {
	case r.From == "":
		source = bootstrap.NewestSource(s)
		p.request.Unnamed = source.Snapshot != ""
		if source.Kind != 0 {
			p.refusal = bootstrap.NewerSourceRefusal(s, source)
		}
	case named >= 0:
		source = bootstrap.MemberSource(s, reports[named].Board)
		p.request.Chosen = true
	case slices.ContainsFunc(s.Kept, func(k bootstrap.KeptSnapshot) bool { return k.Name == r.From }):
		source = bootstrap.Source{Board: reports[0].Board, Snapshot: r.From}
	default:
		source = cmp.Or(bootstrap.SnapshotElsewhere(s, r.From), bootstrap.Source{Board: reports[0].Board, Snapshot: r.From})
	}
	if p.refusal.ID != "" {
		p.request.Check, p.request.Chosen, p.request.Unnamed = true, true, false
	}
	if source.Snapshot != "" {
		r.From = source.Snapshot
		p.request.From, p.request.Request = r.From, &r
	}
	p.board = cmp.Or(source.Board, judgeOf(reports))
	p.source = recoverySourceOf(p.board, source.Name, reports)
	return p
}

// withoutOlderBoards drops the entries of boards that were rolled back to 0.5.0. Those do not keep their entries up to
// date, and would refuse the request with advice to use older data. Their gossip metadata still shows the snapshot.
func withoutOlderBoards(stored []bootstrap.StoredSnapshot, reports []control.Report) []bootstrap.StoredSnapshot {
	return slices.DeleteFunc(slices.Clone(stored), func(k bootstrap.StoredSnapshot) bool {
		return slices.ContainsFunc(reports, func(r control.Report) bool { return r.Board == k.Board && !r.RanksSources })
	})
}

// judgeOf returns the board that explains why there is no source. No board offers its data while the cluster works. A
// voter can say so, but a standby only knows that it has none.
func judgeOf(reports []control.Report) string {
	voter := slices.IndexFunc(reports, func(r control.Report) bool { return r.Role == "voter" })
	if reports[0].Role == "standby" && voter >= 0 {
		return reports[voter].Board
	}
	return reports[0].Board
}

// recoverySourceOf describes the board that gets the request. name is used if it has sent no report.
func recoverySourceOf(board, name string, reports []control.Report) control.RecoverySource {
	source := control.RecoverySource{Name: name, Here: board == reports[0].Board}
	for _, r := range reports {
		switch {
		case r.Board == board:
			source.Name, source.Why = r.Name, r.Why
			if r.LastEntry != nil {
				source.Entry = r.LastEntry.String()
			}
		case r.LastEntry != nil:
			source.Others = append(source.Others, fmt.Sprintf("%s (%s)", r.Name, r.LastEntry))
		}
	}
	return source
}

// givenUp describes the newer data that the operator passes over. snapshot is the source, or nil for a board's data.
func (p recoveryPlan) givenUp(snapshot *control.Snapshot) problem.Problem {
	if snapshot == nil {
		return bootstrap.GivenUp(p.state, bootstrap.MemberSource(p.state, p.board), nil)
	}
	var lineage []string
	if snapshot.Origin != nil {
		lineage = snapshot.Origin.Clusters
	}
	if snapshot.Cluster != "" && !slices.Contains(lineage, snapshot.Cluster) {
		lineage = []string{snapshot.Cluster}
	}
	kept := bootstrap.KeptSnapshot{Name: snapshot.Name, Revision: snapshot.Revision,
		Applied: bootstrap.LogPosition{Term: snapshot.Term, Index: snapshot.Index}}
	return bootstrap.GivenUp(p.state, bootstrap.SnapshotSource(p.state, p.board, kept), lineage)
}
