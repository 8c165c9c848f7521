package lostwrites

import (
	"sync"

	"github.com/rs/zerolog"

	"muster/agent/internal/wake"
	"muster/agent/statedir"
	"muster/bootstrap"
)

// Ledger is this board's copy of the fleet's forks and reports of lost writes. Any goroutine may use it.
type Ledger struct {
	dir     *statedir.Dir
	log     zerolog.Logger
	Changed wake.Signal // fires when the content has changed

	mu      sync.Mutex
	known   bootstrap.Ledger
	unsaved bool // the last write of ledger.json failed
	unsent  bool // Add has changed the ledger since the last Outgoing
}

// Open loads ledger.json, and must be called first. An unreadable file is only logged, because other boards have
// copies.
func (l *Ledger) Open(dir *statedir.Dir, log zerolog.Logger) {
	known, err := dir.Ledger()
	if err != nil {
		log.Warn().Err(err).Msg("ledger.json cannot be read; it will be relearned from the other boards")
	}
	l.dir, l.log, l.known, l.Changed = dir, log, known, wake.New()
}

// Read returns the current content.
func (l *Ledger) Read() bootstrap.Ledger {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.known
}

// Merge merges the ledger of another board.
func (l *Ledger) Merge(o bootstrap.Ledger) { l.merge(o, false) }

// Add merges this board's own findings, and marks them for sending.
func (l *Ledger) Add(o bootstrap.Ledger) { l.merge(o, true) }

// Outgoing returns the ledger, and whether this board has added to it since the last call.
func (l *Ledger) Outgoing() (known bootstrap.Ledger, added bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	added, l.unsent = l.unsent, false
	return l.known, added
}

func (l *Ledger) merge(o bootstrap.Ledger, own bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if next := l.known.Merge(o); !next.Equal(l.known) {
		l.known, l.unsent = next, l.unsent || own
		l.Changed.Send()
	} else if !l.unsaved {
		return
	}
	err := l.dir.KeepLedger(l.known)
	if err != nil && !l.unsaved {
		l.log.Warn().Err(err).Msg("ledger.json could not be written; it will be retried")
	}
	l.unsaved = err != nil
}
