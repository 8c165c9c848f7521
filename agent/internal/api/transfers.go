package api

import (
	"muster/agent/control"
	"muster/agent/snapshots"
)

// Transfers implements [control.Transferrer].
func (s *Server) Transfers() *control.Transfers { return &s.transfers }

func (s *Server) stageUpload(size int64) (dir string, err error) {
	v, err := s.awaitView()
	if err != nil {
		return "", err
	}
	return v.Dir, snapshots.Room(v.Dir, size)
}
