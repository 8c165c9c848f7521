package backup

import (
	"context"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// Rescue saves the database of the stopped member as a snapshot, without reading its log. It fails unless all pages of
// the database are sound. old gives the data's cluster, etcd version and member.
func (s *Service) Rescue(ctx context.Context, old control.Snapshot) (control.Snapshot, error) {
	defer s.reload()
	return s.store.TakeStoppedWith(ctx, etcd.DatabasePath(s.dir.Path("etcd")), s.Manifest(), old, s.reader)
}
