package api

import (
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
)

// What a publication says of the snapshots in the fleet.

// snapshots are those of this board, and the newest of each other living one.
func (v *View) snapshots() control.Snapshots {
	all := control.Snapshots{Here: []control.Snapshot{}, Elsewhere: []control.KeptBy{}, Older: v.olderBoards()}
	if v.Backups != nil {
		all.Here = append(all.Here, v.Backups.List()...)
	}
	unique := bootstrap.BoardNames(v.State)
	for _, p := range v.Peers {
		if p.Alive && p.Snapshot > 0 {
			all.Elsewhere = append(all.Elsewhere, control.KeptBy{Board: unique[p.ID], Revision: p.Snapshot})
		}
	}
	return all
}

// backup is where verified snapshots are, by what this board has and the badges of the others say.
func (v *View) backup() *control.Backup {
	if v.Backups == nil {
		return nil
	}
	b, unique := control.Backup{}, bootstrap.BoardNames(v.State)
	add := func(board string, revision int64) {
		if revision > 0 {
			b.Revision, b.Boards = max(b.Revision, revision), append(b.Boards, unique[board])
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
