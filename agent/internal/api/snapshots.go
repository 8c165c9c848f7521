package api

import (
	"context"
	"errors"
	"io"
	"slices"

	"muster/agent/control"
	"muster/agent/internal/backup"
	"muster/bootstrap"
)

// Snapshots tells what this board keeps, and what the badges of the others say.
func (s *Server) Snapshots(context.Context) (control.Snapshots, error) {
	v, err := s.awaitView()
	if err != nil {
		return control.Snapshots{}, err
	}
	return v.snapshots(), nil
}

// inFleet returns the present view, or an error if the board has no profile.
func (s *Server) inFleet() (*View, error) {
	v, err := s.awaitView()
	if err == nil && v.Backups == nil {
		err = errors.New("this board has no profile and belongs to no fleet")
	}
	return v, err
}

// backups is what takes snapshots on this board.
func (s *Server) backups() (*backup.Service, error) {
	v, err := s.inFleet()
	if err != nil {
		return nil, err
	}
	return v.Backups, nil
}

// TakeSnapshot takes one now, as fast as it goes.
func (s *Server) TakeSnapshot(ctx context.Context) (control.Snapshot, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, err
	}
	return backups.Take(ctx, 0)
}

// VerifySnapshot reads one again.
func (s *Server) VerifySnapshot(ctx context.Context, name string) (control.Snapshot, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, err
	}
	return backups.Verify(ctx, name)
}

// RehearseSnapshot starts a server from one, aside.
func (s *Server) RehearseSnapshot(ctx context.Context, name string) (control.Snapshot, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, err
	}
	return backups.Rehearse(ctx, name)
}

// RemoveSnapshot removes one, unless it is the last that can be relied on.
func (s *Server) RemoveSnapshot(ctx context.Context, name string) error {
	backups, err := s.backups()
	if err != nil {
		return err
	}
	return backups.Remove(ctx, name)
}

// ImportSnapshot keeps a snapshot file from elsewhere.
func (s *Server) ImportSnapshot(ctx context.Context, file io.Reader) (control.Snapshot, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, err
	}
	return backups.Import(ctx, file)
}

// Restore brings keys of the cluster back.
func (s *Server) Restore(ctx context.Context, how control.Restoring,
	report func(control.Difference) error) (control.Restored, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Restored{}, err
	}
	done, err := backups.Restore(ctx, how, report)
	if v := s.view.Load(); err == nil && !how.Check && v.Auditor != nil {
		v.Auditor.Restored(ctx, v.State.Self.ID, how.From)
	}
	return done, err
}

// Salvage compares data from outside with the cluster.
func (s *Server) Salvage(ctx context.Context, what control.Outside, packed io.Reader,
	report func(control.Difference) error) (control.Restored, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Restored{}, err
	}
	return backups.Salvage(ctx, what, packed, report)
}

// Archive lists what this board gave up.
func (s *Server) Archive(context.Context) ([]control.Aside, error) {
	v, err := s.inFleet()
	if err != nil {
		return nil, err
	}
	entries, err := v.Archive.Entries()
	list := make([]control.Aside, len(entries))
	for i, e := range entries {
		list[i] = control.Aside{Name: e.Name, At: e.At, Why: string(e.Cause), Cluster: e.Cluster, Size: e.Size}
	}
	return list, err
}

// What a publication says of the snapshots in the fleet.

// snapshots are those of this board, and the newest of each other living one.
func (v *View) snapshots() control.Snapshots {
	all := control.Snapshots{Here: []control.Snapshot{}, Elsewhere: []control.KeptBy{}, Older: v.olderBoards()}
	if v.Backups != nil {
		all.Here = append(all.Here, v.Backups.List()...)
	}
	names := bootstrap.BoardNames(v.State)
	for _, p := range v.Peers {
		if p.Alive && p.Snapshot > 0 {
			all.Elsewhere = append(all.Elsewhere, control.KeptBy{Board: names[p.ID], Revision: p.Snapshot})
		}
	}
	return all
}

// backup is where verified snapshots are, by what this board has and the badges of the others say.
func (v *View) backup() *control.Backup {
	if v.Backups == nil {
		return nil
	}
	b, names := control.Backup{}, bootstrap.BoardNames(v.State)
	add := func(board string, revision int64) {
		if revision > 0 {
			b.Revision, b.Boards = max(b.Revision, revision), append(b.Boards, names[board])
		}
	}
	add(v.State.Self.ID, v.Backups.Newest(v.Target.Cluster))
	for _, p := range v.Peers {
		if p.Alive {
			add(p.ID, p.Snapshot)
		}
	}
	if b.Boards == nil {
		return nil
	}
	slices.Sort(b.Boards)
	return &b
}
