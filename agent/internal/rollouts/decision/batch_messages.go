package decision

import (
	"maps"
	"slices"
	"strings"
	"time"

	"muster/internal/rollout"
)

// Word is what a host and a guest tell each other.
type Word string

// The words, in their order.
const (
	WordAsk   Word = "ask"   // host: could you begin?
	WordReady Word = "ready" // guest: yes
	WordBegin Word = "begin" // host: the lock stays until you say over
	WordOver  Word = "over"  // guest: my trial has ended, or will never begin
)

// Note is a message about a batch. Both sides repeat theirs, so any note may be lost and either side may restart.
type Note struct {
	Batch   string `json:"batch"`
	Word    Word   `json:"word"`
	Change  string `json:"change,omitempty"`  // from the host: Change.ID
	Journal string `json:"journal,omitempty"` // from the host: Journal.Tag
}

const (
	noteRepeat = 2 * time.Second
	noteTTL    = 10 * time.Second
)

// Notes has the last note from, or to, each board.
type Notes map[string]datedNote

type datedNote struct {
	Note
	at time.Time
}

// With returns the notes with one more, and without those that are too old to count.
func (all Notes) With(board string, n Note, now time.Time) Notes {
	next := Notes{board: {n, now}}
	for other, old := range all {
		if other != board && now.Sub(old.at) <= noteTTL {
			next[other] = old
		}
	}
	return next
}

// says reports whether a board's last word about this board's batch is w.
func (f Facts) says(board string, w Word) bool {
	n := f.Heard[board]
	return n.Word == w && n.Batch == f.Record.Trial.Batch
}

// call returns the recent note of the board that holds the lock; zero if there is none.
func (f Facts) call() (host string, n Note) {
	for board, heard := range f.Heard {
		if (heard.Word == WordAsk || heard.Word == WordBegin) && f.State.Now.Sub(heard.at) <= noteTTL &&
			f.Lock.heldBy(board, f.State.Now) {
			return board, heard.Note
		}
	}
	return "", Note{}
}

// outbox returns what this board has to tell, by board. It rests on the stored record, never on a decision.
func (f Facts) outbox() map[string]Note {
	r, out := f.Record, map[string]Note{}
	if t := r.Trial; t.Phase == rollout.Hosting {
		word, boards := WordBegin, strings.Fields(t.Guests)
		if len(boards) == 0 {
			word, boards = WordAsk, f.candidates(t.Change)
		}
		for _, board := range boards {
			out[board] = Note{Batch: t.Batch, Word: word, Change: t.Change.ID, Journal: r.Journal.Tag()}
		}
	}
	switch host, n := f.call(); {
	case n.Word == WordBegin && n.Batch == r.Batch && r.Trial.Host != host:
		out[host] = Note{Batch: n.Batch, Word: WordOver}
	case n.Word == WordAsk && n.Batch == r.Offered && n.Batch != r.Batch && f.mayJoin(n):
		out[host] = Note{Batch: n.Batch, Word: WordReady}
	}
	return out
}

// Post calls send for each note that is new or due again, and returns what has been sent then.
func (f Facts) Post(sent Notes, send func(board string, n Note)) Notes {
	out := f.outbox()
	for _, board := range slices.Sorted(maps.Keys(out)) {
		if last := sent[board]; last.Note != out[board] || f.State.Now.Sub(last.at) >= noteRepeat {
			send(board, out[board])
			sent = sent.With(board, out[board], f.State.Now)
		}
	}
	return sent
}
