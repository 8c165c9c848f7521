package api

import "muster/agent/snapshots"

func (s *Server) stageUpload(size int64) (dir string, err error) {
	v, err := s.awaitView()
	if err != nil {
		return "", err
	}
	return v.Dir, snapshots.Room(v.Dir, size)
}
