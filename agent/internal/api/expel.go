package api

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/internal/wake"
	"muster/bootstrap"
)

// ForwardedExpulsion is an expel order that one of the expelled boards forwards to a board that stays.
type ForwardedExpulsion struct {
	Check  bool     `json:"check"`
	Boards []string `json:"boards"` // by ID
}

// JustStarted is the refusal of a board that has not yet discovered its peers. The forwarding board recognizes the text
// and retries, so it is part of the wire format.
const JustStarted = "the board that would create the new secret has only just started; run the command again"

// Expel starts a rotation of the secret that excludes some boards, and returns which boards get the new secret.
func (s *Server) Expel(ctx context.Context, e control.Expulsion) (who control.Followers, refusal string, err error) {
	v, err := s.awaitView()
	if err != nil {
		return who, "", err
	}
	names, out := bootstrap.SeatedBoards(v.State), []string(nil)
	maps.Copy(names, bootstrap.BoardNames(v.State))
	for _, board := range e.Boards {
		found := 0
		for id, name := range names {
			if id == board || name == board {
				out, found = append(out, id), found+1
			}
		}
		_, met := v.PeerKeys[board]
		switch {
		case found > 1:
			return who, fmt.Sprintf("several boards are called %s; name the one to expel by its ID", board), nil
		case found == 0 && met:
			out = append(out, board)
		case found == 0:
			return who, fmt.Sprintf("no board %s is known here%s; `agent status` lists the names, but a standby "+
				"that has been off since this agent started is known only by its ID", board, v.suggestBoard(board)), nil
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
	if slices.Contains(out, v.State.Self.ID) {
		refusal, err = s.forwardExpulsion(ctx, v.State, ForwardedExpulsion{Check: e.Check, Boards: out})
	} else {
		refusal, err = s.submit(ctx, Order{Kind: bootstrap.OrderExpel, Check: e.Check, Expelled: out})
	}
	who = control.Followers{Follow: named(follow), Behind: named(behind), Renewed: map[string]time.Time{}}
	for _, id := range follow {
		if at := v.PeerKeys[id].Changed; !at.IsZero() {
			who.Renewed[names[id]] = at
		}
	}
	return who, refusal, err
}

// forwardExpulsion has another board generate the next secret, which this board must never see.
func (s *Server) forwardExpulsion(ctx context.Context, state bootstrap.State, e ForwardedExpulsion) (string, error) {
	stays := func(p bootstrap.Peer) bool {
		return p.Alive && !slices.Contains(e.Boards, p.ID) && (p.Role == "voter" || p.Role == "standby")
	}
	// Versions whose badge lacks the etcd version do not accept a forwarded expulsion.
	i := slices.IndexFunc(state.Peers, func(p bootstrap.Peer) bool { return stays(p) && p.Etcd != 0 })
	if older := slices.IndexFunc(state.Peers, stays); i < 0 && older >= 0 {
		return "the boards that stay run an older version of Muster; run the command on one of them, such as " +
			bootstrap.BoardNames(state)[state.Peers[older].ID], nil
	}
	if i < 0 {
		return "no board that stays in the fleet is on; switch one on, and run the command there", nil
	}
	name := bootstrap.BoardNames(state)[state.Peers[i].ID]
	to, q := state.Peers[i].ID, Consultation{Expel: &e}
	refusal, err := s.forward(ctx, to, q)
	for tries := 0; refusal == JustStarted && tries < 10; tries++ {
		if !wake.Sleep(ctx, time.Second) {
			return "", ctx.Err()
		}
		refusal, err = s.forward(ctx, to, q)
	}
	if errors.Is(err, errUnanswered) {
		err = fmt.Errorf("%s was asked to create the new secret and did not answer; run the command there", name)
	}
	return refusal, err
}
