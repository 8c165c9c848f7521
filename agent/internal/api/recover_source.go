package api

import (
	"fmt"
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

// successionOf collects the facts about a recovery from the operator's request and the boards' reports.
func successionOf(r control.Recovery, reports []control.Report) bootstrap.Succession {
	s := bootstrap.Succession{Gone: r.Gone, Survivors: map[string]bootstrap.LogPosition{}, Revisions: map[string]int64{}}
	s.LeastQuota, s.LeastQuotaOn = leastQuota(reports)
	for _, report := range reports {
		if report.LastEntry != nil {
			s.Survivors[report.Board] = *report.LastEntry
			s.Revisions[report.Board] = report.StoredRevision
		}
	}
	return s
}

func respondents(reports []control.Report) (boards []bootstrap.Respondent) {
	for _, r := range reports {
		boards = append(boards, bootstrap.Respondent{ID: r.Board, Name: r.Name, Voter: r.Role == "voter",
			Standby: r.Role == "standby"})
	}
	return boards
}

// recoveryRequest returns what the chosen board is asked to do.
func recoveryRequest(r control.Recovery, choice bootstrap.SourceChoice) ForwardedRecovery {
	f := ForwardedRecovery{Check: r.Check || choice.Refusal.ID != "", Succession: choice.Succession}
	if f.From != "" {
		r.From = f.From
		f.Request = &r
	}
	return f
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

// lossWarning describes the newer data that the operator passes over. snapshot is the source, or nil for the board's data.
func lossWarning(s bootstrap.State, board string, snapshot *control.Snapshot) problem.Problem {
	if snapshot == nil {
		return bootstrap.RecoveryLossWarning(s, board, nil, nil)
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
	return bootstrap.RecoveryLossWarning(s, board, &kept, lineage)
}
