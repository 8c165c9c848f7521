package api

import (
	"github.com/rs/zerolog"

	"muster/agent/internal/alert"
	"muster/profiles"
)

// NewPinger returns the sender of alert.ping, or nil if that is not set. It judges the fleet by the same status that
// the owner sees.
func (s *Server) NewPinger(p *profiles.Profile, log zerolog.Logger) *alert.Pinger {
	return alert.New(alert.Config{
		URL: p.AlertPing,
		Leads: func() bool {
			v := s.Current()
			return v != nil && v.State.Etcd.Leader
		},
		Status: s.Status,
		Tell:   func(board string, a alert.Attempt) { s.router.Post(board, alert.Attempts, a) },
		Log:    log,
	})
}
