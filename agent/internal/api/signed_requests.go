package api

import (
	"context"
	"io"

	"muster/internal/signed"
)

// CheckSigned checks that this board would start a signed upgrade or reboot, and returns the key that signed it.
func (s *Server) CheckSigned(ctx context.Context, e signed.Envelope) (string, error) {
	if _, err := s.Rollout(ctx); err != nil {
		return "", err
	}
	v, err := s.Rollouts.CheckSigned(e)
	return v.Key, err
}

// StartSigned stores a signed request and its packages, from where the other boards get them.
func (s *Server) StartSigned(ctx context.Context, bundle io.Reader) error {
	if _, err := s.Rollout(ctx); err != nil {
		return err
	}
	return s.Rollouts.StartSigned(bundle)
}
