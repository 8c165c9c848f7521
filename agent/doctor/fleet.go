package doctor

import (
	"cmp"
	"slices"

	"muster/agent/control"
	"muster/internal/problem"
)

// board joins all that is known of one board.
type board struct {
	control.Listed
	report       *control.Report       // nil: none arrived
	connectivity *control.Connectivity // likewise
	call         *control.Distress     // likewise
	seen         control.BoardSeen     // as the status shows it; zero if it does not
	serves       bool                  // its member has just answered the board that asks
	asks         bool                  // it is the board that asks
	// excused is true if the board restarts as planned, so that its silence is expected.
	excused bool
}

func (b *board) answered() bool { return b.report != nil || b.connectivity != nil }

// restartsAsPlanned reports whether the board holds the lock of a running rollout, or its etcd is in a planned restart.
func (b *board) restartsAsPlanned(r control.Reports) bool {
	return running(r) && b.Name == holder(r) || b.restartsEtcd()
}

func (b *board) restartsEtcd() bool { return b.report != nil && b.report.Restarting }

// path returns what b found on the way to another board; the zero value if it did not probe.
func (b *board) path(to *board) control.Path {
	if b.connectivity == nil {
		return control.Path{}
	}
	return b.connectivity.Paths[to.Board]
}

// hasQuorum reports whether a read through the board's member has just succeeded.
func (b *board) hasQuorum() bool {
	return b.connectivity != nil && b.connectivity.Quorum != nil && *b.connectivity.Quorum
}

// warns reports whether the board has one of these warnings.
func (b *board) warns(ids ...string) bool {
	return b.report != nil &&
		slices.ContainsFunc(b.report.Warnings, func(w problem.Problem) bool { return slices.Contains(ids, w.ID) })
}

// crashes reports whether the board's agent keeps crashing, or has just crashed. Probes of such a board show nothing
// about the network.
func (b *board) crashes() bool {
	shared, _ := b.seen.Warns()
	return shared.ID == problem.AgentCrashes.ID || b.warns(problem.AgentCrashes.ID) || b.report != nil && b.report.JustCrashed
}

// in reports whether the board says that it is in one of these states.
func (b *board) in(states ...string) bool {
	return b.report != nil && slices.Contains(states, b.report.State)
}

// mayBeCopy reports whether the board's disk may be a copy of another board's. Its report then says nothing about the
// original, which has the same ID.
func (b *board) mayBeCopy() bool { return b.in("clone", "twin") }

// fleet is the reports, by board.
type fleet struct {
	boards []*board
	asker  *board // nil if the reports are empty
	voters int
	// unlisted says that the asker has no member list, so there may be more voters.
	unlisted bool
	outage   *control.Outage // as the asker sees it
	status   *control.Status // the asker's; nil if no agent answers
	unasked  bool            // the status is all that was observed
}

// fleetOf joins the reports. Of a board that is not listed, only the name is known.
func fleetOf(r control.Reports) fleet {
	f := fleet{voters: r.Voters, unlisted: r.Voters == 0, outage: r.Outage, status: r.Status}
	for _, l := range r.Listed {
		f.boards = append(f.boards, &board{Listed: l})
	}
	find := func(is func(*board) bool, otherwise control.Listed) *board {
		if i := slices.IndexFunc(f.boards, is); i >= 0 {
			return f.boards[i]
		}
		f.boards = append(f.boards, &board{Listed: otherwise})
		return f.boards[len(f.boards)-1]
	}
	for i, report := range r.Boards {
		b := find(func(b *board) bool { return b.Board == report.Board },
			control.Listed{Board: report.Board, Name: report.Name, Alive: true, Voter: report.Role == "voter"})
		b.Voter = b.Voter || f.unlisted && report.Role == "voter"
		if b.report = &r.Boards[i]; i == 0 {
			f.asker, b.asks = b, true
		}
	}
	for _, name := range slices.Concat(r.Gone, r.Silent) {
		find(func(b *board) bool { return b.Name == name }, control.Listed{Board: name, Name: name,
			Alive: slices.Contains(r.Silent, name), Voter: slices.Contains(r.GoneVoters, name)})
	}
	f.voters = max(f.voters, len(f.where(func(b *board) bool { return b.Voter })))
	for _, b := range f.boards {
		if i := slices.IndexFunc(r.Connectivity, func(s control.Connectivity) bool { return s.Board == b.Board }); i >= 0 {
			b.connectivity = &r.Connectivity[i]
		}
		if i := slices.IndexFunc(r.Distress, func(d control.Distress) bool { return d.Board == b.Board }); i >= 0 {
			b.call = &r.Distress[i]
		}
		if s := r.Status; s != nil {
			if i := slices.IndexFunc(s.Boards, func(x control.BoardSeen) bool { return x.ID == b.Board }); i >= 0 {
				b.seen = s.Boards[i]
			}
			m := memberOf(s, b.Board)
			b.serves = m.Started && *cmp.Or(m.Healthy, new(false))
		}
		spared := !b.Voter || f.voters > 1 // writes stop with the only voter
		b.excused = spared && b.restartsAsPlanned(r)
	}
	return f
}

func (f fleet) where(is func(*board) bool) []*board {
	return slices.DeleteFunc(slices.Clone(f.boards), func(b *board) bool { return !is(b) })
}

// found reports whether any board found this on its way to b.
func (f fleet) found(b *board, is func(control.Path) bool) bool {
	return slices.ContainsFunc(f.boards, func(from *board) bool { return from != b && is(from.path(b)) })
}

// Answered counts the boards whose report or probe results have arrived.
func Answered(r control.Reports) int { return len(fleetOf(r).where((*board).answered)) }

func namesOf(boards []*board) (names []string) {
	for _, b := range boards {
		names = append(names, b.Name)
	}
	return names
}

func idsOf(boards []*board) (ids []string) {
	for _, b := range boards {
		ids = append(ids, b.Board)
	}
	return ids
}

func anyVoter(boards []*board) bool {
	return slices.ContainsFunc(boards, func(b *board) bool { return b.Voter })
}

// groups sorts things by a key, in the order in which the keys first appear.
func groups[T any, K comparable](all []T, key func(T) K) (grouped [][]T) {
	index := map[K]int{}
	for _, x := range all {
		i, seen := index[key(x)]
		if !seen {
			i, index[key(x)], grouped = len(grouped), len(grouped), append(grouped, nil)
		}
		grouped[i] = append(grouped[i], x)
	}
	return grouped
}

// nth returns an entry of a list that another board has sent, or "" if the list is too short.
func nth(list []string, i int) string {
	if i >= len(list) {
		return ""
	}
	return list[i]
}
