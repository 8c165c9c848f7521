package agent

import (
	"time"

	"muster/bootstrap"
)

// recallMessage asks or answers what a peer remembers of the members that a board started. Its "recall" key
// distinguishes it from founding messages.
type recallMessage struct {
	Recall string           `json:"recall"` // recallAsk, recallAnswer or recallLedger
	Answer bootstrap.Recall `json:"answer,omitzero"`
	Ledger bootstrap.Ledger `json:"ledger,omitzero"`
}

// Values of recallMessage.Recall.
const (
	recallAsk    = "ask"
	recallAnswer = "answer"
	recallLedger = "ledger" // older versions ignore it
)

// recallRetry is how long to wait for an answer before asking a peer again.
const recallRetry = time.Second

// witness asks peers what they remember of this board's member, and records the same about theirs.
type witness struct {
	bootstrap.Witness
	asked map[string]time.Time // when each board was last asked
}

// learn persists the member hosts and log positions shown by quorum reads and peers' badges.
func (w *witness) learn(o *bootstrap.Observation, b *board) {
	if !w.Learn(o, b.cluster()) {
		return
	}
	err := b.dir.KeepBearers(w.Bearers)
	if w.Wrote(err == nil); err != nil && o.Failed == "" {
		b.log.Warn().Err(err).Msg("the record of the members' log positions could not be saved; it will be relearned")
	}
}

// askRecall asks the peers that have not answered yet what they remember of this board.
func (w *witness) askRecall(s bootstrap.State, f *fleet) {
	for _, board := range bootstrap.Unasked(s) {
		if s.Now.Sub(w.asked[board]) < recallRetry {
			continue
		}
		w.asked[board] = s.Now
		f.send(board, recallMessage{Recall: recallAsk}, "recall ask")
	}
}
