package agent

import (
	"time"

	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/bootstrap"
)

// An idle board writes nothing to its disk, so it cannot tell when it lost power. The boards that stayed online tell it
// when it returns, and the dashboard's timeline begins the gap there.

// missedFor tells a board how many seconds ago the sender found it offline. An age needs no common clock.
var missedFor = peer.Named[float64]("missed")

// tellers is how many boards tell one that has returned, so that a large fleet does not flood it.
const tellers = 3

// absences holds since when each offline board has been missed, by its ID.
type absences map[string]time.Time

// ended returns the absences that this board is to tell of now, and forgets all that are over.
func (away *absences) ended(s bootstrap.State) (tell absences) {
	before := *away
	*away, tell = absences{}, absences{}
	for _, p := range s.Peers {
		since := before[p.ID]
		if !p.Alive {
			(*away)[p.ID] = p.Since
		} else if p.Abrupt && !since.IsZero() && earlierTellers(s, since) < tellers {
			tell[p.ID] = since
		}
	}
	return tell
}

// earlierTellers counts the boards with a lower ID that have been online since that time.
func earlierTellers(s bootstrap.State, since time.Time) (n int) {
	for _, p := range s.Peers {
		if p.Alive && p.ID < s.Self.ID && p.Since.Before(since) {
			n++
		}
	}
	return n
}

func (a *Agent) tellReturnedBoards() {
	for board, since := range a.reports.away.ended(a.board.state) {
		a.router.Post(board, missedFor, time.Since(since).Seconds())
	}
}

// hearMissed records the first report of an absence that began before this run.
func (a *Agent) hearMissed(_ string, seconds float64) {
	e := control.Event{Kind: "agent", Name: "missed", LastedSeconds: &seconds}
	before := e.Lasted() - time.Since(a.server.Started)
	if !a.board.abrupt || a.reports.missed || before <= 0 {
		return
	}
	e.Text = "another board noticed that this board was offline " + control.Span(before) + " before the agent started"
	a.reports.missed = true
	a.reports.events.Add(e)
}
