package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/spelling"
)

// Forget handles [control.Forget].
func (s *Server) Forget(ctx context.Context, request control.Forgetting) (done control.Forgotten, err error) {
	v, err := s.awaitView()
	if err != nil {
		return done, err
	}
	o := Request{Kind: bootstrap.RequestForget}
	for _, word := range request.Boards {
		d, name, refusal := v.toForget(word)
		if err := refusal.Err(); err != nil {
			return done, err
		}
		if !slices.Contains(o.Forgotten, d) {
			o.Forgotten, done.Boards = append(o.Forgotten, d), append(done.Boards, name)
		}
	}
	return done, s.give(ctx, o)
}

// toForget finds the board that the owner means by a name or ID.
func (v *View) toForget(word string) (d bootstrap.Departure, name string, refusal problem.Problem) {
	s, names := v.State, bootstrap.BoardNames(v.State)
	boards := append([]bootstrap.Peer{{ID: s.Self.ID, Name: s.Self.Name}}, v.Peers...)
	for id, name := range bootstrap.SeatedBoards(s) {
		if !slices.ContainsFunc(boards, func(p bootstrap.Peer) bool { return p.ID == id }) {
			boards = append(boards, bootstrap.Peer{ID: id, Name: name})
		}
	}
	// A board that is forgotten already counts last, so that the command can be repeated.
	var forgotten []bootstrap.Peer
	for _, d := range v.Departures {
		if d.How == bootstrap.Forgotten {
			forgotten = append(forgotten, bootstrap.Peer{ID: d.Board, Life: d.Life, Seq: d.Seq, Name: d.Name,
				Address: d.Address})
		}
	}
	shown := func(p bootstrap.Peer) string { return cmp.Or(names[p.ID], p.Name, p.ID) }
	for _, among := range [][]bootstrap.Peer{boards, forgotten} {
		found := slices.DeleteFunc(among, func(p bootstrap.Peer) bool {
			return !strings.EqualFold(p.ID, word) && !strings.EqualFold(shown(p), word)
		})
		if len(found) > 1 {
			return d, "", problem.NameAmbiguous.Refuses("more than one board is named " + word)
		}
		if len(found) == 1 {
			return bootstrap.DepartureOf(found[0], bootstrap.Forgotten), shown(found[0]), problem.Problem{}
		}
	}
	var off []string
	for _, p := range v.Peers {
		if !p.Alive || p.Left {
			off = append(off, shown(p))
		}
	}
	slices.Sort(off)
	return d, "", problem.NameUnknown.Refuses(fmt.Sprintf("cannot find a board named %q%s. Boards that are offline "+
		"or have left: %s",
		word, v.suggestBoard(word), cmp.Or(strings.Join(off, ", "), "none")))
}

// suggestBoard is spelling.Suggest for the names of the boards that status lists.
func (v *View) suggestBoard(word string) string {
	names := bootstrap.SeatedBoards(v.State)
	maps.Copy(names, bootstrap.BoardNames(v.State))
	for _, p := range v.Peers {
		names[p.ID] = cmp.Or(names[p.ID], p.Name)
	}
	return spelling.Suggest(word, slices.Collect(maps.Values(names)))
}
