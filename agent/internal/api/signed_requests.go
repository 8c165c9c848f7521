package api

import (
	"context"
	"io"

	"muster/internal/signed"
)

// CheckSigned returns the key that signed an order which this board would start.
func (s *Server) CheckSigned(ctx context.Context, e signed.Envelope) (string, error) {
	if _, err := s.Rollout(ctx); err != nil {
		return "", err
	}
	v, err := s.Rollouts.CheckSigned(e)
	return v.Key, err
}

// StartSigned stores a signed order and its packages, from where the other boards get them.
func (s *Server) StartSigned(ctx context.Context, bundle io.Reader) error {
	if _, err := s.Rollout(ctx); err != nil {
		return err
	}
	return s.Rollouts.StartSigned(bundle)
}
