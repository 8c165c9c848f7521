package rollouts

import (
	"math/rand/v2"
	"time"

	"muster/agent/internal/peer"
	"muster/agent/internal/rollouts/decision"
	"muster/internal/rollout"
	"muster/internal/settings"
)

// Message is the exchange between two boards whose rollout metadata differs. Each sends its journal and its settings.
type Message struct {
	Answer   bool            `json:"answer"`
	Journal  rollout.Journal `json:"journal"`
	Settings string          `json:"settings"` // the fleet-wide values in force
	Note     *decision.Note  `json:"note,omitempty"`
}

// Messages is their kind.
var Messages = peer.Kind[Message]{Key: "rollout", Field: "rollout"}

// exchangeRetry is how long a board waits for an answer before it asks another board with the same digests.
const exchangeRetry = 2 * time.Second

// exchange asks one board for each set of digests that differs from this board's. So a fleet that agrees sends nothing,
// and neither does one that has agreed to differ.
type exchange struct {
	own      rollout.Metadata               // when answered and asked were begun
	asked    map[rollout.Metadata]time.Time // by the digests of the other board
	answered map[rollout.Metadata]bool      // likewise
	settings map[string]settings.Values     // of other boards, by their tag
	notes    decision.Notes                 // that were sent
}

func newExchange() exchange {
	return exchange{asked: map[rollout.Metadata]time.Time{}, answered: map[rollout.Metadata]bool{},
		settings: map[string]settings.Values{}}
}

// digests returns the metadata without the board's step.
func digests(m rollout.Metadata) rollout.Metadata {
	return rollout.Metadata{Settings: m.Settings, Journal: m.Journal, SignedRequests: m.SignedRequests}
}

// ask sends the due messages. The caller holds s.mu.
func (e *exchange) ask(s *Service) {
	own, now, peers := digests(s.metadata()), s.facts.State.Now, s.facts.State.Peers
	if own != e.own {
		e.own = own
		clear(e.asked)
		clear(e.answered)
	}
	if !s.fleet.Gossips || len(peers) == 0 {
		return
	}
	e.notes = s.facts.Post(e.notes, func(board string, n decision.Note) {
		m := s.message(true) // with the journal, so that a host learns of a failure before it frees the lock
		m.Note = &n
		s.config.Router.Post(board, Messages, m)
	})
	shown := map[string]bool{}
	for i, first := 0, rand.N(len(peers)); i < len(peers); i++ {
		p := peers[(first+i)%len(peers)]
		m := digests(rollout.ParseMetadata(p.Rollout))
		shown[m.Settings] = true
		// Journals that differ must be merged even after an answer: the other board may have lost its copy.
		settled := m == own || e.answered[m] && m.Journal == own.Journal
		if p.Alive && p.Rollout != "" && !settled && now.Sub(e.asked[m]) >= exchangeRetry {
			e.asked[m] = now
			s.config.Router.Post(p.ID, Messages, s.message(false))
		}
	}
	for tag := range e.settings {
		if !shown[tag] {
			delete(e.settings, tag)
			clear(e.answered)
		}
	}
}

func (s *Service) message(answer bool) Message {
	return Message{Answer: answer, Journal: s.facts.Record.Journal, Settings: s.settings.shared.String()}
}

// Hear merges another board's message, and answers it.
func (s *Service) Hear(from string, m Message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.fleet.Gossips {
		return
	}
	metadata := rollout.Metadata{Settings: rollout.Tag(m.Settings), Journal: m.Journal.Tag(),
		SignedRequests: m.Journal.SignedTag()}
	s.exchange.settings[metadata.Settings], s.exchange.answered[metadata] = settings.Parse(m.Settings), true
	m.Journal.SignedRequests = s.trusted(m.Journal.SignedRequests)
	merged := s.facts.Record
	if merged.Journal = merged.Journal.Merge(m.Journal); !merged.Equal(s.facts.Record) {
		s.keepJournal(merged.Journal)
	}
	if m.Note != nil {
		s.Changed.Send()
		s.facts.Heard = s.facts.Heard.With(from, *m.Note, time.Now())
	}
	if !m.Answer {
		s.config.Router.Post(from, Messages, s.message(true))
	}
}

// keepJournal replaces the journal, and reports whether it is on disk.
func (s *Service) keepJournal(j rollout.Journal) bool {
	r := s.facts.Record
	r.Journal = j
	s.Changed.Send()
	return s.store(r)
}
