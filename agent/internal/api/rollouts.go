package api

import (
	"context"
	"errors"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/settings"
)

// errNoRollouts is the answer of an agent in safe mode.
var errNoRollouts = problem.StatusSaysWhy.Remedy().For(errors.New("this agent cannot use its state directory"))

// Rollout describes the fleet's rollout.
func (s *Server) Rollout(context.Context) (control.Rollout, error) {
	v, err := s.awaitView()
	if err != nil {
		return control.Rollout{}, err
	}
	if v.Rollout == nil {
		return control.Rollout{}, errNoRollouts
	}
	return *v.Rollout, nil
}

// RolloutRequest passes root's request on.
func (s *Server) RolloutRequest(ctx context.Context, r rollout.Request) (rollout.Reply, error) {
	if _, err := s.Rollout(ctx); err != nil {
		return rollout.Reply{}, err
	}
	return s.Rollouts.Request(r)
}

// Editions returns the fleet's settings.
func (s *Server) Editions(ctx context.Context) (control.Editions, error) {
	if _, err := s.Rollout(ctx); err != nil {
		return control.Editions{}, err
	}
	return s.Rollouts.Editions(), nil
}

// Profile handles [control.GetProfile].
func (s *Server) Profile(ctx context.Context) (control.BoardProfile, error) {
	v, err := s.inFleet()
	if err == nil {
		_, err = s.Rollout(ctx)
	}
	if err != nil {
		return control.BoardProfile{}, err
	}
	return control.BoardProfile{File: v.File.WithoutSecret(), Overlay: s.Rollouts.InForce()}, nil
}

// Apply opens an edition, and returns its ID.
func (s *Server) Apply(ctx context.Context, a control.EditionRequest) (string, error) {
	if _, err := s.Rollout(ctx); err != nil {
		return "", err
	}
	status, err := s.Status(ctx)
	if err != nil {
		return "", err
	}
	reports, err := s.Reports(ctx)
	if err != nil {
		return "", err
	}
	var boards []settings.Board
	for _, r := range reports.Boards {
		boards = append(boards, settings.Board{ID: r.Board, Name: r.Name, Host: r.Host, Values: r.Settings})
	}
	e, err := s.Rollouts.Apply(a, boards, status.QuotaNeeded(a.Values["heal.space"] != "order"))
	return e.ID, err
}

// Resume frees the lock of a halted rollout, or cancels the change.
func (s *Server) Resume(ctx context.Context, r control.Resumption) ([]string, error) {
	if _, err := s.Rollout(ctx); err != nil {
		return nil, err
	}
	return s.Rollouts.Resume(ctx, r.Cancel)
}

// Confirm lets the last member take a new minor version of etcd.
func (s *Server) Confirm(ctx context.Context) (control.Snapshot, error) {
	if _, err := s.Rollout(ctx); err != nil {
		return control.Snapshot{}, err
	}
	return s.Rollouts.Confirm(func() (control.Snapshot, error) { return s.TakeSnapshot(ctx) })
}
