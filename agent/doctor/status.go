package doctor

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

// reportsOf returns the reports that a board has before it asks any other.
func reportsOf(s *control.Status) control.Reports {
	b, fleet := s.Board, cmp.Or(s.Fleet, &control.Fleet{})
	own := control.Report{Board: b.ID, Name: b.Name, Role: b.Role, State: b.State, Why: b.Why, Advice: b.Advice,
		Warnings: b.WarningDetails, ReadOnly: b.ReadOnly, Shortage: b.Shortage,
		Strangers: fleet.Strangers, StrangersAt: fleet.StrangersAt,
		Settings: map[string]string{"voters": strconv.Itoa(fleet.Voters)}}
	if b.DiskFull {
		own.Room = new(int64)
	}
	r := control.Reports{Status: s, Outage: s.Outage, Rollout: s.Rollout}
	for _, seen := range s.Boards {
		if seen.ID == b.ID && seen.Trouble == nil && own.Standing == "" {
			own.Standing = seen.Standing
		}
		if !seen.Left {
			m := memberOf(s, seen.ID)
			r.Listed = append(r.Listed, control.Listed{Board: seen.ID, Name: seen.Name, Alive: seen.Standing != string(bootstrap.Gone) && seen.Alive,
				Address: *cmp.Or(seen.Address, new("")), GossipPort: fleet.GossipPort, Member: m.ID,
				Voter: m.ID != "" && !m.Learner || s.Members == nil && (control.Known(seen.Role) == "voter" ||
					slices.Contains(s.Margin.Down, seen.Name))})
		}
	}
	for _, m := range s.Members {
		if m.Learner {
			continue
		}
		r.Voters++
		id := *cmp.Or(m.Board, &m.ID)
		if m.Started && m.Healthy != nil && len(m.PeerURLs) > 0 && !slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool { return b.ID == id }) {
			at, _ := url.Parse(m.PeerURLs[0])
			name := s.NameOf(m)
			if slices.ContainsFunc(r.Listed, func(l control.Listed) bool { return l.Name == name }) {
				name = fmt.Sprintf("%s-%.6s", name, id)
			}
			r.Listed = append(r.Listed, control.Listed{Board: id, Name: name, Voter: true, Member: m.ID,
				Address: cmp.Or(at, &url.URL{}).Hostname(), GossipPort: fleet.GossipPort,
				Alive: s.Rollout != nil && !s.Rollout.Informed}) // a new agent has not had the time to meet it
		}
	}
	slices.SortFunc(r.Listed, func(a, b control.Listed) int { return cmp.Compare(a.Name, b.Name) })
	r.Boards = []control.Report{own}
	return r
}

// memberOf returns a board's member, or the zero value. An unknown board goes by the ID of its member.
func memberOf(s *control.Status, board string) control.Member {
	for _, m := range s.Members {
		if *cmp.Or(m.Board, &m.ID) == board {
			return m
		}
	}
	return control.Member{}
}

// unexplained returns the faults that the status shows and that no finding accounts for. What a board has just
// reported of itself replaces what gossip says about it.
func unexplained(f fleet, outage *control.Outage, found []Finding) (all []Finding) {
	// A weak warning about one machine, such as under-voltage, accounts for no fault and must not hide one.
	found = slices.DeleteFunc(slices.Clone(found), func(x Finding) bool {
		kind := problem.Lookup(problem.Warning, x.ID)
		return !isBroken(x) && kind != nil && kind.Shared()
	})
	unhealthy := f.where(func(b *board) bool {
		switch {
		case b.seen.Standing != string(bootstrap.Wrong), b.connectivity != nil, b.report != nil && b.seen.Trouble == nil,
			slices.ContainsFunc(found, func(x Finding) bool { return x.lowersHealth() && slices.Contains(x.Boards, b.Name) }):
			return false
		case b.seen.Trouble != nil: // most troubles come with a warning
			return !slices.ContainsFunc(found, Finding.lowersHealth)
		}
		return outage == nil || !isOfCluster(control.Known(b.seen.State))
	})
	words := func(b *board) string {
		return cmp.Or(b.seen.TroubleWords(), control.StateWords(control.Known(b.seen.State), ""))
	}
	for _, group := range groups(unhealthy, words) {
		names, id := namesOf(group), problem.Boards.ID
		if seen := group[0].seen; seen.Trouble == nil {
			id = control.Known(seen.State)
		}
		all = append(all, FindingAt(names, problem.NeedsHelp(id,
			join(names)+agree(names, " needs", " need")+" attention: "+words(group[0]), problem.AskDoctor.Remedy())))
	}
	if outage != nil && !slices.ContainsFunc(found, isBroken) {
		all = append(all, f.quoting(outage))
	}
	return all
}
