package agent

import (
	"context"
	"errors"
	"io"

	"muster/agent/control"
)

// Snapshots tells what this board keeps, and what the badges of the others say.
func (s *server) Snapshots(context.Context) (control.Snapshots, error) {
	v, err := s.seen()
	if err != nil {
		return control.Snapshots{}, err
	}
	return v.snapshots(), nil
}

// inFleet returns the present view, or an error if the board has no profile.
func (s *server) inFleet() (*publication, error) {
	v, err := s.seen()
	if err == nil && v.keeper == nil {
		err = errors.New("this board has no profile and belongs to no fleet")
	}
	return v, err
}

// keeper is what takes snapshots on this board.
func (s *server) keeper() (*keeper, error) {
	v, err := s.inFleet()
	if err != nil {
		return nil, err
	}
	return v.keeper, nil
}

// TakeSnapshot takes one now, as fast as it goes.
func (s *server) TakeSnapshot(ctx context.Context) (control.Snapshot, error) {
	k, err := s.keeper()
	if err != nil {
		return control.Snapshot{}, err
	}
	return k.take(ctx, 0)
}

// VerifySnapshot reads one again.
func (s *server) VerifySnapshot(ctx context.Context, name string) (control.Snapshot, error) {
	k, err := s.keeper()
	if err != nil {
		return control.Snapshot{}, err
	}
	return k.verify(ctx, name)
}

// RehearseSnapshot starts a server from one, aside.
func (s *server) RehearseSnapshot(ctx context.Context, name string) (control.Snapshot, error) {
	k, err := s.keeper()
	if err != nil {
		return control.Snapshot{}, err
	}
	return k.rehearse(ctx, name)
}

// RemoveSnapshot removes one, unless it is the last that can be relied on.
func (s *server) RemoveSnapshot(ctx context.Context, name string) error {
	k, err := s.keeper()
	if err != nil {
		return err
	}
	return k.remove(ctx, name)
}

// ImportSnapshot keeps a snapshot file from elsewhere.
func (s *server) ImportSnapshot(ctx context.Context, file io.Reader) (control.Snapshot, error) {
	k, err := s.keeper()
	if err != nil {
		return control.Snapshot{}, err
	}
	return k.importFile(ctx, file)
}

// Restore brings keys of the cluster back.
func (s *server) Restore(ctx context.Context, how control.Restoring,
	tell func(control.Difference) error) (control.Restored, error) {
	k, err := s.keeper()
	if err != nil {
		return control.Restored{}, err
	}
	done, err := k.restore(ctx, how, tell)
	if v := s.publication.Load(); err == nil && !how.Check && v.auditor != nil {
		v.auditor.restored(ctx, v.state.Self.ID, how.From)
	}
	return done, err
}

// Salvage compares data from outside with the cluster.
func (s *server) Salvage(ctx context.Context, what control.Outside, packed io.Reader,
	tell func(control.Difference) error) (control.Restored, error) {
	k, err := s.keeper()
	if err != nil {
		return control.Restored{}, err
	}
	return k.salvage(ctx, what, packed, tell)
}

// Archive lists what this board gave up.
func (s *server) Archive(context.Context) ([]control.Aside, error) {
	v, err := s.inFleet()
	if err != nil {
		return nil, err
	}
	entries, err := v.archive.Entries()
	list := make([]control.Aside, len(entries))
	for i, e := range entries {
		list[i] = control.Aside{Name: e.Name, At: e.At, Why: string(e.Cause), Cluster: e.Cluster, Size: e.Size}
	}
	return list, err
}
