package agent

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/settings"
	"muster/profiles"
)

// The profile lists boards by host name under never_vote, voters_prefer and zones. A typing error or a rename makes an
// entry miss its board, and seats then go where the owner did not want them.

const (
	// unmatchedAfter gives the other boards time to boot and to show up in gossip.
	unmatchedAfter = 3 * time.Minute
	// renameWarning is how long a rename is warned of. A pattern may still fit other boards, so an owner who meant the
	// rename has nothing to change.
	renameWarning = 24 * time.Hour
	// shortenedName is the length from which a peer's name may have been cut to fit into its gossip metadata.
	shortenedName = 15
)

// boardLists returns the profile's lists that hold a board, in words.
func boardLists(p *profiles.Profile, host, id string) (lists []string) {
	if profiles.Names(p.NeverVote, host, id) {
		lists = append(lists, "`never_vote`")
	} else if profiles.Names(p.VotersPrefer, host, id) {
		lists = append(lists, "`voters_prefer`")
	}
	if zone := p.ZoneIndex(host, id); zone > 0 {
		lists = append(lists, "zone "+p.Zones[zone-1].Name)
	}
	return lists
}

// renamed returns the problem of a board that its present name has taken off a list.
func renamed(p *profiles.Profile, was statedir.Listed, host, id string) problem.Problem {
	// Nothing is stored, the card is a copy, or the owner has gone over the lists since.
	if was.Board != id || was.Preferences != p.Preferences() {
		return problem.Problem{}
	}
	now := boardLists(p, host, id)
	left := slices.DeleteFunc(boardLists(p, was.Name, id), func(list string) bool { return slices.Contains(now, list) })
	if len(left) == 0 {
		return problem.Problem{}
	}
	return problem.Renamed.Found(fmt.Sprintf("this board was renamed from %s to %s, so it no longer matches its "+
		"entry in %s", was.Name, host,
		strings.Join(left, " and ")), id)
}

// noteListed stores the name by which the profile lists this board, so that a rename shows after a reboot too.
func (b *board) noteListed(p *profiles.Profile, now time.Time) error {
	if renamed(p, b.record.Listed, b.host, b.record.ID).ID == "" {
		b.renamedAt = now
	} else if b.renamedAt.IsZero() {
		b.renamedAt = now
		return nil
	} else if now.Sub(b.renamedAt) < renameWarning {
		return nil
	}
	next := b.record
	if next.Listed = (statedir.Listed{}); len(boardLists(p, b.host, next.ID)) > 0 {
		next.Listed = statedir.Listed{Board: next.ID, Name: b.host, Preferences: p.Preferences()}
	}
	if next.Listed == b.record.Listed {
		return nil
	}
	return b.dir.Keep(&b.record, next)
}

// unmatched returns the problem of entries that fit none of the boards that this board has seen.
func unmatched(p *profiles.Profile, s bootstrap.State) problem.Problem {
	nameless := func(o bootstrap.Peer) bool { return o.Name == "" }
	if s.Here.IsZero() || s.Now.Sub(s.Here) < unmatchedAfter || !bootstrap.QuorumAnswers(s) || s.Backlog ||
		slices.ContainsFunc(s.Peers, nameless) {
		return problem.Problem{}
	}
	var entries []string
	check := func(list string, names []string) {
		for i, name := range names {
			fits := func(o bootstrap.Peer) bool {
				return profiles.Names(names[i:i+1], o.Name, o.ID) ||
					len(o.Name) >= shortenedName && strings.HasPrefix(strings.ToLower(name), strings.ToLower(o.Name))
			}
			if !fits(bootstrap.Peer{Name: s.Self.Name, ID: s.Self.ID}) && !slices.ContainsFunc(s.Peers, fits) {
				entries = append(entries, name+" in "+list)
			}
		}
	}
	check("`never_vote`", p.NeverVote)
	check("`voters_prefer`", p.VotersPrefer)
	for _, z := range p.Zones {
		check("zone "+z.Name, z.Boards)
	}
	if len(entries) == 0 {
		return problem.Problem{}
	}
	return problem.Unmatched.Found("these names in the profile do not match any known board: " + settings.Some(entries))
}
