package backup

import (
	"context"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
)

// Rescue saves the database of the stopped member as a snapshot, without reading its log. It fails unless all pages of
// the database are sound. old gives the data's cluster, etcd version and member.
func (s *Service) Rescue(ctx context.Context, old control.Snapshot) (control.Snapshot, error) {
	defer s.reload()
	return s.store.TakeStopped(ctx, etcd.DatabasePath(s.dir.Path("etcd")), s.Manifest(), old, s.reader)
}

// RescueRefusal refuses to give up the data while Rescue would have no room. Once the data is archived without that
// snapshot, the hints can only lead to an older one.
func (s *Service) RescueRefusal() problem.Problem {
	data := s.dir.Path("etcd")
	size, err := etcd.DatabaseSize(data)
	if err != nil || size == 0 {
		return problem.Problem{} // more room would not save it
	}
	if err := s.store.RoomForStopped(size); err != nil {
		return problem.YieldNeedsRoom.Refuses("the database on this board may be newer than any snapshot, and it "+
			"cannot be saved as a snapshot first: "+
			err.Error(), data)
	}
	return problem.Problem{}
}

// Reassess verifies a stored snapshot that a recovery could not read. If the file is damaged or gone, the board
// withdraws it, so that the next recovery takes the newest of the remaining sources.
func (s *Service) Reassess(ctx context.Context, name string) {
	if known, found := s.Find(name); !found || known.Damaged {
		return
	}
	if _, err := s.Verify(ctx, name); err != nil {
		s.log.Warn().Err(err).Str("snapshot", name).Msg("a recovery cannot use this snapshot. Run `agent recover " +
			"--check` to see which other data there is")
	}
}
