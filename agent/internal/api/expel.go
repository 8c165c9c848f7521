package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/profiles"
)

// ForwardedExpulsion is an expel request that one of the expelled boards forwards to a board that stays.
type ForwardedExpulsion struct {
	Check  bool     `json:"check"`
	Boards []string `json:"boards"` // by ID
}

// justStarted is the refusal of a board that has not yet discovered its peers. The forwarding board retries.
func justStarted() problem.Problem {
	return problem.JustStarted.Refuses("the board that would create the new secret has only just started")
}

// Expel starts a rotation of the secret that excludes some boards, and returns which boards get the new secret.
func (s *Server) Expel(ctx context.Context, e control.Expulsion) (control.Followers, error) {
	return s.expel(ctx, e, profiles.Secret{})
}

// ChangeSecret handles [control.Client.ChangeSecret].
func (s *Server) ChangeSecret(ctx context.Context, next profiles.Secret, expelled []string) error {
	if len(expelled) == 0 {
		return s.confirmQuorum(ctx, s.give(ctx, Request{Kind: bootstrap.RequestRotate, Secret: next}))
	}
	_, err := s.expel(ctx, control.Expulsion{Boards: expelled}, next)
	return err
}

// NextSecret handles [control.Client.NextSecret].
func (s *Server) NextSecret(context.Context) (profiles.Secret, error) {
	v, err := s.inFleet()
	switch {
	case err != nil:
		return profiles.Secret{}, err
	case v.Next.Secret.IsZero():
		return profiles.Secret{}, problem.RotateRefused.Found("no secret rotation is in progress").Err()
	case v.Next.Facts.Only != nil:
		return profiles.Secret{}, problem.RotateRefused.Found("a board is being expelled, so the new secret is only " +
			"given to the boards that stay in the fleet").Because(problem.AwaitRotation.Remedy()).Err()
	}
	return v.Next.Secret, nil
}

// expel is Expel to the secret next; zero: a board draws it.
func (s *Server) expel(ctx context.Context, e control.Expulsion, next profiles.Secret) (who control.Followers, err error) {
	v, err := s.awaitView()
	if err != nil {
		return who, err
	}
	names, out := bootstrap.SeatedBoards(v.State), []string(nil)
	maps.Copy(names, bootstrap.BoardNames(v.State))
	for _, p := range v.goneEarlier() {
		names[p.ID] = cmp.Or(names[p.ID], p.Name)
	}
	for _, board := range e.Boards {
		found := 0
		for id, name := range names {
			if id == board || name == board {
				out, found = append(out, id), found+1
			}
		}
		absent := s.absentID(board, names)
		_, met := v.Keys.Met[absent]
		switch {
		case found > 1:
			return who, refuseExpulsion("more than one board is named "+board, problem.ExpelByID.Remedy())
		case found == 0 && met:
			out = append(out, absent)
		case found == 0:
			return who, refuseExpulsion("cannot find a board named "+board+" in this fleet"+v.suggestBoard(board),
				problem.ExpelUnknown.Remedy())
		}
	}
	follow, behind := bootstrap.Followers(v.State, out)
	named := func(ids []string) []string {
		list := []string{}
		for _, id := range ids {
			list = append(list, names[id])
		}
		slices.Sort(list)
		return list
	}
	if slices.Contains(out, v.State.Self.ID) && next.IsZero() {
		err = s.forwardExpulsion(ctx, v.State, ForwardedExpulsion{Check: e.Check, Boards: out})
	} else {
		err = s.give(ctx, Request{Kind: bootstrap.RequestExpel, Check: e.Check, Expelled: out, Secret: next})
	}
	who = control.Followers{Follow: named(follow), Behind: named(behind), Renewed: map[string]time.Time{}}
	for _, id := range follow {
		if at := v.Keys.Met[id].Changed; !at.IsZero() {
			who.Renewed[names[id]] = at
		}
	}
	return who, err
}

// absentID returns the ID of the unlisted board that the events last called by a name, or else the name, which may be an
// ID. Gossip does not list a standby that has been off since this agent started.
func (s *Server) absentID(name string, listed map[string]string) string {
	for _, e := range slices.Backward(s.EventLog.After(0)) {
		if _, known := listed[e.BoardID]; e.Name == name && e.BoardID != "" && !known {
			return e.BoardID
		}
	}
	return name
}

func refuseExpulsion(why string, remedy problem.Remedy) error {
	return problem.ExpelRefused.Found(why).Because(remedy).Err()
}

// forwardExpulsion has another board generate the next secret, which this board must never see.
func (s *Server) forwardExpulsion(ctx context.Context, state bootstrap.State, e ForwardedExpulsion) error {
	stays := func(p bootstrap.Peer) bool {
		return p.Alive && !slices.Contains(e.Boards, p.ID) && (p.Role == "voter" || p.Role == "standby")
	}
	i := slices.IndexFunc(state.Peers, stays)
	if i < 0 {
		return refuseExpulsion("none of the boards that would remain in the fleet is online", problem.ExpelAlone.Remedy())
	}
	name := bootstrap.BoardNames(state)[state.Peers[i].ID]
	to, q := state.Peers[i].ID, PeerQuery{Expel: &e}
	err := s.forwardRequest(ctx, to, q)
	for tries := 0; problem.Refused(err).Remedy.Cause == problem.JustStarted.Code && tries < 10; tries++ {
		if !wake.Sleep(ctx, time.Second) {
			return ctx.Err()
		}
		err = s.forwardRequest(ctx, to, q)
	}
	if errors.Is(err, errUnanswered) {
		err = problem.ExpelThere.Remedy().For(
			fmt.Errorf("%s did not respond to the request to create the new secret", name))
	}
	return err
}
