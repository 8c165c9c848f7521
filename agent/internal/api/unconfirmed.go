package api

import (
	"context"
	"slices"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// olderBoards names the living boards that run the first release, which answers no questions.
func (v *View) olderBoards() []string {
	older := []string{}
	unique := bootstrap.BoardNames(v.State)
	for _, p := range v.State.Peers {
		if p.Alive && p.FirstRelease() {
			older = append(older, unique[p.ID])
		}
	}
	slices.Sort(older)
	return older
}

// askMembers reads the member list, and asks each member whether it serves clients.
func askMembers(ctx context.Context, c *etcd.Client) (clusterAnswer, error) {
	list, err := c.Members(ctx)
	if err != nil {
		return clusterAnswer{}, err
	}
	return clusterAnswer{quorum: true, list: list, each: askEach(ctx, c, list.Members)}, nil
}

// unreachedMembers names the members that may accept a revoked certificate although gossip shows no living board
// for them. running serve clients now: the agent is cut off, or a stock etcd has the member. older are off, and would
// come back with the first release. Any other member that is off hears of the revocation when it returns.
func (v *View) unreachedMembers(said clusterAnswer) (running, older []string) {
	unique := bootstrap.BoardNames(v.State)
	for i, m := range said.list.Members {
		id := v.boardOf(m)
		at := slices.IndexFunc(v.State.Peers, func(p bootstrap.Peer) bool { return id != nil && p.ID == *id })
		var board bootstrap.Peer
		name := m.Name
		if at >= 0 {
			board = v.State.Peers[at]
			name = unique[board.ID]
		}
		switch {
		case m.ID == v.State.Disk.Member || board.Alive:
		case !m.Started: // a learner that was just added
		case board.FirstRelease():
			older = append(older, name)
		case said.each[i] != nil:
			running = append(running, name)
		}
	}
	return running, older
}
