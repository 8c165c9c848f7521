package endpoint

import "slices"

// users are the open connections by the ID of their user, the oldest first. Any user of a board may open thousands, and
// each again as soon as it is closed. So whoever has the most makes room for the others, and it must cost next to
// nothing to find out who that is.
type users map[int][]*relay

func (u users) add(r *relay) { u[r.user] = append(u[r.user], r) }

func (u users) remove(r *relay) {
	all := u[r.user]
	if i := slices.Index(all, r); i >= 0 {
		all = slices.Delete(all, i, i+1)
	}
	if u[r.user] = all; len(all) == 0 {
		delete(u, r.user)
	}
}

// evictionCandidate returns the connection to close so that user can open another, or nil. It picks from the user with
// the most connections, and prefers the oldest one with an unfinished handshake. An established connection is closed
// only in favour of another user, and then the newest goes first.
func (u users) evictionCandidate(user int) *relay {
	most := user
	for other, open := range u {
		if len(open) > len(u[most]) {
			most = other
		}
	}
	open := u[most]
	if i := slices.IndexFunc(open, func(r *relay) bool { return r.exchanges.Load() < acquainted }); i >= 0 {
		return open[i]
	}
	if most == user {
		return nil
	}
	return open[len(open)-1]
}
