package sim

import (
	"fmt"
	"slices"
	"strings"

	"muster/bootstrap"
)

// unfinished says what is not yet as it should be, or "".
func (w *World) unfinished() string {
	if w.scenario.TwoClusters {
		return w.unsettled()
	}
	lead := w.leader()
	if len(w.scenario.Expect) > 0 && !slices.ContainsFunc(w.boards,
		func(b *board) bool { return (b.power || b.n < w.scenario.Boards) && !w.excused(b) }) {
		return ""
	}
	if lead == nil {
		return "no leader: " + w.rows()
	}
	l := lead.list
	switch {
	case l.fenced, w.store.alarms() != 0:
		return "the cluster refuses writes"
	case w.corrupted(lead):
		return "members differ, or the alarm CORRUPT stands: " + w.rows()
	case w.main != "" && lead.dir.cluster != w.main:
		return "another cluster leads"
	}
	for _, m := range l.members {
		if m.learner {
			return "member " + m.id + " is still a learner: " + w.rows()
		}
		if !w.inPlace(m) && !w.lacksSpares(l) && !w.irreplaceable(l, m) && len(w.scenario.Expect) == 0 {
			return "member " + m.id + " does not run where it is listed: " + w.rows()
		}
	}
	if want := max(w.voters, 3); l.voters() > want {
		// Only a request takes a fleet below three voters.
		return fmt.Sprintf("%d voters, want %d: %s", l.voters(), want, w.rows())
	}
	if why := w.offTiming(lead); why != "" && !w.waitsForDead(lead) {
		return why
	}
	if why := w.unchanged(); why != "" && !w.waitsForDead(lead) {
		return why
	}
	spare := 0
	for _, b := range w.boards {
		why := w.unsettledBoard(b, lead)
		if why != "" {
			return b.name() + ": " + why
		}
		if w.spares(b) {
			spare++
		}
	}
	if why := w.unsuited(l); why != "" && l.voters() == max(w.voters, 3) && !w.waitsForDead(lead) {
		return why
	}
	if lack := w.voters - l.voters(); lack > 0 && !w.lacksSpares(l) &&
		(spare > 1 || spare == 1 && (l.voters()%2 == 0 || l.voters()+1 >= w.voters)) {
		return fmt.Sprintf("%d voters, want %d, and %d could: %s", l.voters(), w.voters, spare, w.rows())
	}
	return ""
}

func (w *World) leader() *server {
	for _, s := range w.fabric.servers {
		if s.leader == s && (w.main == "" || s.dir.cluster == w.main) && s.applied == len(s.dir.log) {
			return s
		}
	}
	return nil
}

func (w *World) inPlace(m member) bool {
	return slices.ContainsFunc(w.fabric.servers,
		func(s *server) bool { return s.id == m.id && s.url == m.url && s.leader != nil })
}

// lacksSpares reports whether more members are gone than boards could take their places: then all keep their seats.
func (w *World) lacksSpares(l list) bool {
	lack := 0
	for _, m := range l.members {
		if !w.inPlace(m) {
			lack++
		}
	}
	for _, b := range w.boards {
		if w.spares(b) {
			lack--
		}
	}
	return lack > 0
}

// irreplaceable reports whether a dead member keeps its seat because the profiles ask for fewer voters than there are.
func (w *World) irreplaceable(l list, m member) bool {
	b := w.hostOf(w.main, m.id)
	if machine, ran := w.fabric.hosts[w.main+"/"+m.id]; b == nil && ran {
		b = w.boards[machine] // its card was taken out
	}
	return w.voters < l.voters() && b != nil && b.dead
}

// spares reports whether a board could take a seat.
func (w *World) spares(b *board) bool {
	return b.agent != nil && b.agent.server == nil && !b.left && !w.excused(b) && b.vote != bootstrap.VoteNever &&
		!w.refusesWith(w.main, w.truth(w.main), b)
}

// unsuited names a voter whose seat another board should have by its memory or the word of all profiles, or "".
func (w *World) unsuited(l list) string {
	if w.any(func(b *board) bool { return b.prefers != "" }) {
		return ""
	}
	order := []bootstrap.Vote{bootstrap.VoteRather, bootstrap.VoteAny, bootstrap.VoteNever}
	for _, m := range l.members {
		v := w.hostOf(w.main, m.id)
		for _, b := range w.boards {
			if v == nil || !w.spares(b) || w.heldToFlap(w.leader(), b) || b.agent.outOfMemory > 0 ||
				b.mib == smallMiB && w.pile.peak >= tightKeys {
				continue
			}
			gain := w.spreadGain(l, v, b)
			if w.tooSmall(v) || v.vote == bootstrap.VoteNever || gain > 0 ||
				gain == 0 && slices.Index(order, b.vote) < slices.Index(order, v.vote) {
				return fmt.Sprintf("%s should have the seat of %s: %s", b.name(), v.name(), w.rows())
			}
		}
	}
	return ""
}

// excused reports whether a board is in a row where it may end.
func (w *World) excused(b *board) bool {
	return b.agent != nil && slices.Contains(w.scenario.Expect, b.agent.state.Row)
}

// waitsForDead reports whether a member is listed whose board never comes back: then no
// voter goes down by itself, and says so, until a person or a standby helps.
func (w *World) waitsForDead(lead *server) bool {
	return slices.ContainsFunc(lead.list.members, func(m member) bool {
		b := w.hostOf(w.main, m.id)
		return b == nil || b.dead && b.agent == nil
	})
}

// unsettledBoard says what one board still waits for.
func (w *World) unsettledBoard(b *board, lead *server) string {
	switch {
	case b.dead, !b.power && b.n >= w.scenario.Boards, b.left && b.disk.Intent.Do == bootstrap.IntentLeft, w.excused(b):
		return ""
	case b.agent == nil:
		return "off"
	}
	a := b.agent
	if do := b.disk.Intent.Do; do != "" {
		return "still to be finished: " + do
	}
	if s := a.server; s != nil {
		if s.dir.cluster != lead.dir.cluster || s.leader == nil || s.url != b.peerURL() {
			return "its etcd is not where it should be: " + string(a.state.Row)
		}
		if b.disk.Readdressed {
			return "addresses not confirmed: " + string(a.state.Row)
		}
		if a.state.Row == bootstrap.Restart || a.state.Row == bootstrap.FoundAgreed ||
			a.state.Row == bootstrap.JoinSeated || a.state.Row == bootstrap.Resume {
			return ""
		}
		if a.state.Row == bootstrap.RestartAsked && w.waitsForDead(lead) {
			return ""
		}
		return "row " + string(a.state.Row)
	}
	kept := a.state.Row == bootstrap.Reflashed && w.lacksSpares(lead.list)
	if (a.state.Row == bootstrap.JoinStandby || kept) && !b.left {
		return ""
	}
	return "row " + string(a.state.Row)
}

// unsettled is for a fleet that was larger than its profile said: one cluster
// that is whole, or two that users wrote to, of which a person has to choose one.
func (w *World) unsettled() string {
	clusters, works, written := map[string]bool{}, 0, 0
	for _, s := range w.fabric.servers {
		clusters[s.dir.cluster] = clusters[s.dir.cluster] || s.leader != nil
	}
	for _, p := range w.fabric.pasts {
		if clusters[p.cluster] {
			works++
		}
		if clusters[p.cluster] && len(p.acked) > 0 {
			written++
		}
	}
	switch {
	case works == 0:
		return "nothing works: " + w.rows()
	case works > 1 && written < 2:
		return "two clusters run: " + w.rows()
	}
	kept := slices.ContainsFunc(w.boards, func(b *board) bool { return b.chooses(written) })
	for _, b := range w.boards {
		if b.agent == nil {
			return b.name() + ": off"
		}
		row, s := b.agent.state.Row, b.agent.server
		// A standby of a cluster whose data somebody still holds waits for that person.
		rests := row == bootstrap.JoinStandby || row == bootstrap.PlanKnowsMeNot && kept
		if !b.chooses(written) && (s == nil && !rests || s != nil && s.leader == nil) {
			return b.name() + ": " + string(row) + ": " + w.rows()
		}
	}
	return ""
}

// chooses reports whether a board holds until a person has chosen between two clusters.
// Data of one whose other boards went to an empty one is kept as well: it may be
// what users miss.
func (b *board) chooses(written int) bool {
	a := b.agent
	return a != nil && a.do == bootstrap.Hold && (a.state.Row == bootstrap.TwoClusters ||
		a.state.Row == bootstrap.StaleData && written == 0)
}

func (w *World) rows() string {
	var out []string
	for _, b := range w.boards {
		row := "off"
		if b.agent != nil {
			row = string(b.agent.state.Row)
		}
		out = append(out, b.name()+" "+row)
	}
	return strings.Join(out, ", ")
}
