package api

import (
	"context"

	"muster/agent/control"
	"muster/agent/postgresql/decision"
)

// Promote handles [control.Promote].
func (s *Server) Promote(ctx context.Context, request control.Promotion) (decision.Choice, error) {
	v, err := s.inFleet()
	if err != nil {
		return decision.Choice{}, err
	}
	return v.DatabaseWatch.Promote(ctx, v.Target, request.Board, request.Check)
}
