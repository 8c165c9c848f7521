package agent

import (
	"time"

	"muster/agent/internal/peer"
	"muster/bootstrap"
)

// witnessAnswer is what a peer remembers of the members that a board started.
type witnessAnswer struct {
	Answer bootstrap.WitnessAnswer `json:"answer,omitzero"`
	Ledger bootstrap.Ledger        `json:"ledger,omitzero"`
}

var (
	witnessQuestions = peer.Kind[struct{}]{Key: "recall", Value: "ask"}
	witnessAnswers   = peer.Kind[witnessAnswer]{Key: "recall", Value: "answer"}
)

// witnessRetry is how long to wait for an answer before asking a peer again.
const witnessRetry = time.Second

// witness asks peers what they remember of this board's member, and records the same about theirs.
type witness struct {
	bootstrap.Witness
	asked  map[string]time.Time // when each board was last asked
	roster bootstrap.Roster
}

// learn persists the member hosts and log positions shown by quorum reads and peers' metadata, and the member list.
func (w *witness) learn(o *bootstrap.Observation, b *board) {
	if w.roster.Learn(o, b.cluster()) {
		// No retry: the list on disk may be outdated anyway, and the next agent writes it again.
		if err := b.dir.KeepRoster(w.roster); err != nil && o.Failed == "" {
			b.log.Warn().Err(err).Msg("could not save the member list, so it may be missing from the status after a " +
				"restart. If this repeats, check this board's disk")
		}
	}
	if !w.Learn(o, b.cluster()) {
		return
	}
	err := b.dir.KeepMemberHosts(w.MemberHosts)
	if w.Wrote(err == nil); err != nil && o.Failed == "" {
		b.log.Warn().Err(err).Msg("could not save the agent's notes on the other members' progress. etcd's data " +
			"is not affected, and the notes will be fetched again. Check this board's disk")
	}
}

// askWitnesses asks the peers that have not answered yet what they remember of this board.
func (w *witness) askWitnesses(s bootstrap.State, f *fleet) {
	for _, board := range bootstrap.Unasked(s) {
		if s.Now.Sub(w.asked[board]) < witnessRetry {
			continue
		}
		w.asked[board] = s.Now
		f.router.Post(board, witnessQuestions, struct{}{})
	}
}

func (a *Agent) answerAsWitness(to string, _ struct{}) {
	answer := bootstrap.Remember(a.witness.MemberHosts, a.witness.Seen, to)
	answer.History = bootstrap.OwnHistory(a.board.disk)
	if a.fleet != nil {
		seen := a.fleet.monitor.Revision()
		answer.Seen = bootstrap.RevisionRead{Revision: seen.Number, Cluster: seen.Cluster}
	}
	a.router.Post(to, witnessAnswers, witnessAnswer{answer, a.ledger.Read()})
}

func (a *Agent) receiveWitnessAnswer(from string, m witnessAnswer) {
	a.ledger.Merge(m.Ledger)
	m.Answer.Board, m.Answer.At = from, time.Now()
	a.witness.Hear(m.Answer)
	if a.fleet != nil {
		a.fleet.monitor.Expect(m.Answer.Seen)
	}
}
