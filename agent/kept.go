package agent

import (
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
)

// What a publication says of the snapshots in the fleet.

// snapshots are those of this board, and the newest of each other living one.
func (v *publication) snapshots() control.Snapshots {
	all := control.Snapshots{Here: []control.Snapshot{}, Elsewhere: []control.KeptBy{}, Older: v.olderBoards()}
	if v.keeper != nil {
		all.Here = append(all.Here, v.keeper.read()...)
	}
	unique := bootstrap.BoardNames(v.state)
	for _, p := range v.peers {
		if p.Alive && p.Snapshot > 0 {
			all.Elsewhere = append(all.Elsewhere, control.KeptBy{Board: unique[p.ID], Revision: p.Snapshot})
		}
	}
	return all
}

// backup is where verified snapshots are, by what this board has and the badges of the others say.
func (v *publication) backup() *control.Backup {
	if v.keeper == nil {
		return nil
	}
	b, unique := control.Backup{}, bootstrap.BoardNames(v.state)
	add := func(board string, revision int64) {
		if revision > 0 {
			b.Revision, b.Boards = max(b.Revision, revision), append(b.Boards, unique[board])
		}
	}
	add(v.state.Self.ID, v.keeper.newest(v.target.cluster))
	for _, p := range v.peers {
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
