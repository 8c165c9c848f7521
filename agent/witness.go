package agent

import (
	"time"

	"muster/bootstrap"
)

// recallMessage is what boards say to each other of the members that one of them
// started. It travels beside the messages of founding, which have no such key.
type recallMessage struct {
	Recall string           `json:"recall"` // recallAsk, recallAnswer or recallLedger
	Answer bootstrap.Recall `json:"answer,omitzero"`
	Ledger bootstrap.Ledger `json:"ledger,omitzero"`
}

// What a recallMessage may be.
const (
	recallAsk    = "ask"
	recallAnswer = "answer"
	recallLedger = "ledger" // older versions ignore it
)

// recallRetry is how long an answer may take before a board is asked once more.
const recallRetry = time.Second

// witness asks other boards what they remember of this one's member, and keeps what it learns of theirs.
type witness struct {
	bootstrap.Witness
	asked map[string]time.Time // when each board was last asked
}

// learn keeps what a reading of the quorum and the badges of others tell of the members of this board's cluster.
func (w *witness) learn(o *bootstrap.Observation, b *board) {
	if !w.Learn(o, b.cluster()) {
		return
	}
	err := b.dir.KeepBearers(w.Bearers)
	if w.Wrote(err == nil); err != nil && o.Failed == "" {
		b.log.Warn().Err(err).Msg("who started which member, and how far its log was, could not be written; it is " +
			"learned again")
	}
}

// askRecall asks the boards that have not said yet what they remember of this one.
func (w *witness) askRecall(s bootstrap.State, f *fleet) {
	for _, board := range bootstrap.Unasked(s) {
		if s.Now.Sub(w.asked[board]) < recallRetry {
			continue
		}
		w.asked[board] = s.Now
		f.send(board, recallMessage{Recall: recallAsk}, "recall ask")
	}
}
