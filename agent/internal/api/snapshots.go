package api

import (
	"context"
	"errors"
	"io"
	"slices"

	"muster/agent/control"
	"muster/agent/internal/backup"
	"muster/bootstrap"
	"muster/internal/problem"
)

// Snapshots lists this board's snapshots, and the newest revision in each other board's gossip metadata.
func (s *Server) Snapshots(context.Context) (control.Snapshots, error) {
	v, err := s.awaitView()
	if err != nil {
		return control.Snapshots{}, err
	}
	return v.snapshots(), nil
}

// TakeSnapshot takes a snapshot now, without a rate limit.
func (s *Server) TakeSnapshot(ctx context.Context) (control.Snapshot, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, err
	}
	return backups.Take(ctx, 0)
}

// VerifySnapshot reads a snapshot again and compares it with its record.
func (s *Server) VerifySnapshot(ctx context.Context, name string) (control.Snapshot, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, err
	}
	return backups.Verify(ctx, name)
}

// RehearseSnapshot starts a temporary server from a snapshot.
func (s *Server) RehearseSnapshot(ctx context.Context, name string) (control.Snapshot, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, err
	}
	return backups.Rehearse(ctx, name)
}

// RemoveSnapshot deletes a snapshot, unless it is the last verified one.
func (s *Server) RemoveSnapshot(ctx context.Context, name string) error {
	backups, err := s.backups()
	if err != nil {
		return err
	}
	// The fleet's settings can make a board prune its other snapshots, but never these.
	if kept, _ := backups.Find(name); kept.Voters > 0 && kept.Cluster != s.Current().Target.Cluster {
		if err := onlyLocally(ctx, problem.RemoteOwnData, name+" is a snapshot of an earlier cluster"); err != nil {
			return err
		}
	}
	return backups.Remove(ctx, name)
}

// ImportSnapshot adds a snapshot file from elsewhere to the store.
func (s *Server) ImportSnapshot(ctx context.Context, file io.Reader) (control.Snapshot, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, err
	}
	return backups.Import(ctx, file)
}

// HoldSnapshot imports a file for one use, and removes it when ctx ends.
func (s *Server) HoldSnapshot(ctx context.Context, file io.Reader) (control.Snapshot, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, err
	}
	lent, err := backups.Borrow(ctx, file)
	if err == nil {
		context.AfterFunc(ctx, func() { backups.GiveBack(context.WithoutCancel(ctx), lent) })
	}
	return lent, err
}

// Salvage compares a database from outside this board with the cluster.
func (s *Server) Salvage(ctx context.Context, what control.Outside, packed io.Reader,
	report func(control.Difference) error) (control.Restored, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Restored{}, err
	}
	return backups.Salvage(ctx, what, packed, report)
}

// ReadSnapshot writes a stored snapshot as etcd's own file.
func (s *Server) ReadSnapshot(_ context.Context, name string, to io.Writer) error {
	backups, err := s.backups()
	if err != nil {
		return err
	}
	return backups.Read(name, to)
}

// PackSnapshot handles [control.Client.OfferSnapshot].
func (s *Server) PackSnapshot(ctx context.Context, name string) (control.Snapshot, io.ReadSeekCloser, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, nil, err
	}
	return backups.Pack(ctx, name)
}

// NoteExport records an export for the whole fleet.
func (s *Server) NoteExport(_ context.Context, e control.Export) error {
	backups, err := s.backups()
	if err != nil {
		return err
	}
	return backups.NoteExport(e)
}

// Moment finds a revision in the cluster's history.
func (s *Server) Moment(ctx context.Context, q control.MomentQuery) (control.Moment, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Moment{}, err
	}
	return backups.Moment(ctx, q.Revision, q.Ago)
}

// Archive lists the data directories that this board has archived.
func (s *Server) Archive(context.Context) ([]control.ArchiveEntry, error) {
	v, err := s.inFleet()
	if err != nil {
		return nil, err
	}
	entries, err := v.Archive.Entries()
	list := make([]control.ArchiveEntry, len(entries))
	for i, e := range entries {
		list[i] = control.ArchiveEntry{Name: e.Name, At: e.At, Why: string(e.Cause), Cluster: e.Cluster, Size: e.Size}
	}
	return list, err
}

// inFleet returns the current view, or an error if the board has no profile.
func (s *Server) inFleet() (*View, error) {
	v, err := s.awaitView()
	if err == nil && v.Backups == nil {
		err = errors.New("this board has no profile, so it is not part of a fleet")
	}
	return v, err
}

// backups returns the backup service, or an error if the board has no profile.
func (s *Server) backups() (*backup.Service, error) {
	v, err := s.inFleet()
	if err != nil {
		return nil, err
	}
	return v.Backups, nil
}

// snapshots returns this board's snapshots, and the newest revision of each other living board.
func (v *View) snapshots() control.Snapshots {
	all := control.Snapshots{Here: []control.Snapshot{}, Elsewhere: []control.KeptBy{}}
	if v.Backups != nil {
		all.Here = append(all.Here, v.Backups.List()...)
	}
	names := bootstrap.BoardNames(v.State)
	for _, p := range v.Peers {
		if p.Alive && p.Snapshot > 0 {
			all.Elsewhere = append(all.Elsewhere, control.KeptBy{Board: names[p.ID], Revision: p.Snapshot})
		}
	}
	for _, r := range bootstrap.Rescues(v.State) {
		if r.Board != v.State.Self.ID {
			all.Rescued = append(all.Rescued, control.RescuedBy{Board: r.Name, Snapshot: r.Snapshot, Revision: r.Revision})
		}
	}
	return all
}

// backup returns the living boards with verified snapshots and the newest revision among them, or nil if there are
// none.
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

// backupAge describes the fleet's newest backups, or returns nil without a cluster. revision is the cluster's, if it
// was read just now.
func (v *View) backupAge(revision *int64) *control.BackupAge {
	if v.Backups == nil {
		return nil
	}
	var kept, present int64
	if b := v.backup(); b != nil {
		kept = b.Revision
	}
	if revision != nil {
		present = *revision
	}
	age := v.Backups.Age(kept, present)
	if age != nil && kept == 0 {
		for _, p := range v.State.Peers {
			if !p.Alive && !p.Left && p.Snapshot > kept {
				kept, age.OutOfReach = p.Snapshot, bootstrap.BoardNames(v.State)[p.ID]
			}
		}
		if offline := v.Backups.Age(kept, present); offline != nil {
			age.OutOfReachAge = offline.Snapshot.Age
		}
	}
	return age
}
