package api

import (
	"context"
	"fmt"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

// DismissLostWrites closes the report on an archive entry of any board. The entry itself stays.
func (s *Server) DismissLostWrites(_ context.Context, archive string) error {
	v, err := s.inFleet()
	if err != nil {
		return err
	}
	if bootstrap.IsOperationID(archive) {
		if err := v.Operations.Dismiss(archive); err != nil {
			return err
		}
	} else if !v.Auditor.Dismiss(archive) {
		return problem.ArchiveUnreported.Remedy().For(
			fmt.Errorf("there is no report of lost writes for the archive entry %q", archive))
	}
	if err := v.Auditor.Stored(); err != nil {
		return fmt.Errorf("the change was sent to the other boards, but this board could not save it to its own disk "+
			"yet (it retries automatically): %w", err)
	}
	return nil
}

// lostWrites returns the open reports for the status.
func (v *View) lostWrites() []control.LostWrites {
	all := []control.LostWrites{}
	for _, w := range v.State.Ledger.Open() {
		if w.Unsure {
			continue // only a warning: programs alert on this list
		}
		out := control.LostWrites{Board: w.Board, Name: w.Name, Archive: w.Archive}
		if out.Salvage, out.Restore, out.Dismiss = w.SalvageCommands(); w.Counted {
			out.Keys = &w.Keys
		}
		all = append(all, out)
	}
	return all
}
