package doctor

import (
	"fmt"
	"slices"

	"muster/internal/blame"
	"muster/internal/packetloss"
)

// lost returns the percentage of lost round trips between two boards, by the end that counted more.
func lost(a, b *board) (percent int, counted bool) {
	there, back := a.path(b), b.path(a)
	return max(there.Lost, back.Lost), there.Counted || back.Counted
}

func losing(a, b *board) bool {
	percent, _ := lost(a, b)
	return percent >= packetloss.High
}

// lossyLinks blames the boards that lose packets on several paths and have no good one, if others do have one. The
// remaining lossy paths share an entry.
func lossyLinks(f fleet, known causes) (all causes) {
	partners := func(a *board, without []*board) []*board {
		return f.where(func(b *board) bool { return losing(a, b) && !known.hide(b) && !slices.Contains(without, b) })
	}
	cleared := func(a *board) bool {
		return slices.ContainsFunc(f.boards, func(b *board) bool {
			percent, counted := lost(a, b)
			return counted && percent < packetloss.Low
		})
	}
	add := func(group, without []*board, where, help string) {
		from := partners(group[0], without)[0]
		percent, _ := lost(from, group[0])
		c := cause{hides: group, Finding: finding("link/loss", Weak, namesOf(group),
			fmt.Sprintf("%s: about %d %% of round trips fail", where, percent), help)}
		if to := group[0].Address; to != "" {
			c.Help = append(c.Help, on([]string{from.Name}, "ping -q -c 50 -i 0.2 "+to))
		}
		all = append(all, c)
	}
	ends := f.where(func(b *board) bool { return !known.hide(b) && len(partners(b, nil)) > 0 })
	blamed := slices.DeleteFunc(slices.Clone(ends), func(b *board) bool {
		others := partners(b, nil)
		return cleared(b) || len(others) < 2 || !slices.ContainsFunc(others, cleared)
	})
	if names := namesOf(blamed); len(names) > 0 {
		add(blamed, blamed, agree(names, "the link of ", "the links of ")+join(names)+agree(names, " loses", " lose")+
			" packets", "check the cable, the switch port or the radio signal there")
	}
	rest := slices.DeleteFunc(ends, func(b *board) bool {
		return slices.Contains(blamed, b) || len(partners(b, blamed)) == 0
	})
	if len(rest) > 0 {
		add(rest, blamed, "packets get lost between "+join(namesOf(rest)),
			"check their cables, and what they share: a switch, its uplink, an access point")
	}
	return all
}

// byChance reports whether lost packets may have failed a probe. A port that the board warns of has failed many.
func byChance(l link, known causes) bool {
	if l.Result != blame.Fails || l.Kind == blame.PeerTCP && l.From.warns("port/peer") ||
		l.Kind == blame.ClientTCP && l.From.warns("port/client") {
		return false
	}
	return slices.ContainsFunc(known, func(c cause) bool {
		return c.Check == "link/loss" && (slices.Contains(c.hides, l.From) || slices.Contains(c.hides, l.To))
	})
}
