package doctor

import (
	"fmt"
	"slices"

	"muster/internal/blame"
	"muster/internal/packetloss"
	"muster/internal/problem"
)

// lost returns the percentage of lost round trips between two boards, by the end that counted more.
func lost(a, b *board) (percent int, counted bool) {
	there, back := a.path(b), b.path(a)
	return max(there.Lost, back.Lost), there.Counted || back.Counted
}

func isLossy(a, b *board) bool {
	percent, _ := lost(a, b)
	return percent >= packetloss.High
}

// lossyLinks blames the boards that lose packets on several paths and have no good one, if others do have one. The
// remaining lossy paths share an entry.
func lossyLinks(f fleet, known causes) (all causes) {
	partners := func(a *board, without []*board) []*board {
		return f.where(func(b *board) bool { return isLossy(a, b) && !known.hide(b) && !slices.Contains(without, b) })
	}
	cleared := func(a *board) bool {
		return slices.ContainsFunc(f.boards, func(b *board) bool {
			percent, counted := lost(a, b)
			return counted && percent < packetloss.Low
		})
	}
	add := func(group, without []*board, where string, remedy problem.Remedy) {
		from := partners(group[0], without)[0]
		percent, _ := lost(from, group[0])
		if to := group[0].Address; to != "" {
			remedy = remedy.Then(problem.CountLoss.Remedy(from.Name, to).At(from.Board))
		}
		p := problem.LinkLossCheck.Found(fmt.Sprintf("%s: about %d%% of round trips fail", where, percent))
		all = append(all, cause{hides: group, Finding: FindingAt(namesOf(group), p.Because(remedy))})
	}
	ends := f.where(func(b *board) bool { return !f.unasked && !known.hide(b) && len(partners(b, nil)) > 0 })
	blamed := slices.DeleteFunc(slices.Clone(ends), func(b *board) bool {
		others := partners(b, nil)
		return cleared(b) || len(others) < 2 || !slices.ContainsFunc(others, cleared)
	})
	if names := namesOf(blamed); len(names) > 0 {
		add(blamed, blamed, agree(names, "the network link of ",
			"the network links of ")+join(names)+agree(names, " is losing", " are losing")+
			" packets", problem.OwnLink.Remedy())
	}
	rest := slices.DeleteFunc(ends, func(b *board) bool {
		return slices.Contains(blamed, b) || len(partners(b, blamed)) == 0
	})
	if len(rest) > 0 {
		add(rest, blamed, "packets are being lost between "+join(namesOf(rest)), problem.SharedLink.Remedy())
	}
	return all
}

// byChance reports whether lost packets may have failed a probe. A port that the board warns of has failed many.
func byChance(l link, known causes) bool {
	_, ofOthers := l.From.warning(problem.BetweenOtherVoters)
	if l.Result != blame.Blocked || l.Kind == blame.PeerTCP && l.From.warns("port/peer") && !ofOthers ||
		l.Kind == blame.ClientTCP && l.From.warns("port/client") {
		return false
	}
	return slices.ContainsFunc(known, func(c cause) bool {
		return c.ID == "link/loss" && (slices.Contains(c.hides, l.From) || slices.Contains(c.hides, l.To))
	})
}
