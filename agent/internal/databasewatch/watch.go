// Package databasewatch is the agent's side of the PostgreSQL that Muster sets up. It tells this board's service about the
// fleet, passes the service's report on to the other boards, and keeps the verdict that the status shows.
//
// Reports travel as messages, and not through etcd, where a restore would bring old ones back.
package databasewatch

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/dumps"
	"muster/agent/internal/monitor"
	"muster/agent/internal/peer"
	"muster/agent/internal/wake"
	"muster/agent/postgresql"
	"muster/agent/postgresql/decision"
)

const (
	stepEvery = 2 * time.Second
	// A report is sent when it changes, and repeated in case it was lost. One that is not repeated expires, because its
	// board may run an older version by now.
	repeatEvery    = 20 * time.Second
	reportLifetime = 70 * time.Second
	// informedAfter is the time in which a new agent meets the online boards, and gets their answers.
	informedAfter = 10 * time.Second
)

// Message carries a board's report.
type Message struct {
	Report decision.Report `json:"report"`
	// Ask is set while the sender has no report of the receiver, which then sends its own at once.
	Ask bool `json:"ask,omitempty"`
}

// Messages is the kind of [Message].
var Messages = func() peer.Kind[Message] {
	kind := peer.Named[Message]("postgresql")
	kind.Printable = true
	return kind
}()

// Surroundings are what the agent's loop knows.
type Surroundings struct {
	Fleet  decision.Fleet // without reports
	Target monitor.Target
	// Password returns that of an etcd user whose certificate this board keeps, or "".
	Password func(user string) string
}

// Config connects a Watch to the agent.
type Config struct {
	// Look reports false until the agent has decided for the first time.
	Look func() (Surroundings, bool)
	Tell func(board string, m Message)
	// OwnsHost is false for an agent in a demo or a container, which does not answer for its host's PostgreSQL.
	OwnsHost bool
	Log      zerolog.Logger
}

// Watch follows the fleet's PostgreSQL. A nil Watch has no verdict.
type Watch struct {
	config  Config
	service postgresql.Client
	news    wake.Signal
	verdict atomic.Pointer[decision.Verdict]
	judged  atomic.Pointer[decision.Fleet] // with the reports that the verdict rests on
	dumps   atomic.Pointer[Dumps]

	mu    sync.Mutex
	heard map[string]heard     // by board ID
	told  map[string]time.Time // when each board last got this board's present report

	started time.Time
	own     *decision.Report
	keys    keyReader
	timers  decision.Timers
	login   loginKeeper
}

type heard struct {
	report decision.Report
	at     time.Time
}

// New returns a Watch, which does nothing until [Watch.Run] is called.
func New(c Config) *Watch {
	return &Watch{config: c, service: postgresql.NewClient(), news: wake.New(), heard: map[string]heard{},
		told: map[string]time.Time{}}
}

// Verdict returns how healthy the fleet's PostgreSQL is.
func (w *Watch) Verdict() decision.Verdict {
	if w == nil || w.verdict.Load() == nil {
		return decision.Verdict{}
	}
	return *w.verdict.Load()
}

// judgedFleet returns the fleet of the verdict, without the boards that have been forgotten since. A refusal tells the
// owner to forget a board and repeat the command, and that can be quicker than the next step.
func (w *Watch) judgedFleet() decision.Fleet {
	fleet := *w.judged.Load()
	now, known := w.config.Look()
	if !known {
		return fleet
	}
	fleet.Boards = slices.DeleteFunc(slices.Clone(fleet.Boards), func(b decision.Board) bool {
		return !b.Online && !slices.ContainsFunc(now.Fleet.Boards, func(listed decision.Board) bool { return listed.ID == b.ID })
	})
	return fleet
}

// Dumps are the facts that the backups of PostgreSQL depend on.
type Dumps struct {
	Exists  bool // the fleet has PostgreSQL
	HasRows bool // a board has found rows, so dumps are needed
	// Reported is true if this board has a database, and its service has answered.
	// The other fields are about this board's daily dump.
	Reported bool
	Daily    dumps.Daily
	Overdue  string // describes it if it is overdue
}

// Dumps returns the zero value until the first step.
func (w *Watch) Dumps() Dumps {
	if w == nil || w.dumps.Load() == nil {
		return Dumps{}
	}
	return *w.dumps.Load()
}

// Hear takes another board's report.
func (w *Watch) Hear(from string, m Message) {
	w.mu.Lock()
	defer w.mu.Unlock()
	before, known := w.heard[from]
	w.heard[from] = heard{m.Report, time.Now()}
	if m.Ask {
		delete(w.told, from)
	}
	if m.Ask || !known || !reflect.DeepEqual(before.report, m.Report) {
		w.news.Send()
	}
}

// Run works until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	defer w.keys.close()
	defer w.login.running.Wait()
	for {
		if s, known := w.config.Look(); known {
			w.step(ctx, s)
		}
		select {
		case <-ctx.Done():
			return
		case <-w.news:
		case <-time.After(stepEvery):
		}
	}
}

func (w *Watch) step(ctx context.Context, s Surroundings) {
	if w.started.IsZero() {
		w.started = time.Now()
	}
	s.Fleet.Informed = time.Since(w.started) >= informedAfter
	state := w.askService(ctx, w.withReports(s.Fleet))
	s.Fleet = w.withReports(s.Fleet)
	if s.Fleet.Left {
		w.verdict.Store(nil)
		w.dumps.Store(nil)
		return
	}
	w.login.keep(ctx, s, state.Login, w.config.Log)
	w.share(s.Fleet)
	w.judge(ctx, s.Fleet, s.Target)
	w.dumps.Store(&Dumps{Exists: w.Verdict().Summary != nil, HasRows: s.Fleet.HasRows(),
		Reported: state.Report.Database != "" && state.Report.State != decision.Silent, Daily: state.Daily, Overdue: state.Report.Dump})
}

// askService updates this board's own report.
func (w *Watch) askService(ctx context.Context, fleet decision.Fleet) (state postgresql.State) {
	if !w.config.OwnsHost || !postgresql.Selected() {
		w.own = nil
		return state
	}
	state, err := w.service.Exchange(ctx, fleet)
	if err != nil || state.Report.State == "" { // the service's first pass may not have ended, or a later one hangs
		state.Report = decision.Report{State: decision.Installing, Trouble: "PostgreSQL is being installed"}
		if postgresql.SetupDone() {
			state.Report = decision.Report{State: decision.Silent}
		}
		if w.own != nil {
			state.Report.Member = w.own.Member
			state.Report.Database = w.own.Database
		}
	}
	if !reflect.DeepEqual(w.own, &state.Report) {
		w.own = &state.Report
		w.mu.Lock()
		defer w.mu.Unlock()
		clear(w.told)
	}
	return state
}

// withReports returns the fleet with the reports that this board has.
func (w *Watch) withReports(fleet decision.Fleet) decision.Fleet {
	w.mu.Lock()
	defer w.mu.Unlock()
	boards := make([]decision.Board, len(fleet.Boards))
	for i, b := range fleet.Boards {
		h, known := w.heard[b.ID]
		switch {
		case b.ID == fleet.Self:
			b.Report = w.own
		case known && !b.Online:
			b.Report = &h.report
			w.heard[b.ID] = heard{report: h.report} // it says nothing about the board when that returns
		case known && time.Since(h.at) < reportLifetime:
			b.Report = &h.report
		}
		boards[i] = b
	}
	fleet.Boards = boards
	return fleet
}

func (w *Watch) share(fleet decision.Fleet) {
	if w.own == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, b := range fleet.Boards {
		if !b.Online {
			delete(w.told, b.ID)
		} else if b.ID != fleet.Self && time.Since(w.told[b.ID]) >= repeatEvery {
			w.told[b.ID] = time.Now()
			w.config.Tell(b.ID, Message{Report: *w.own, Ask: time.Since(w.heard[b.ID].at) >= reportLifetime})
		}
	}
}

func (w *Watch) judge(ctx context.Context, fleet decision.Fleet, target monitor.Target) {
	before := w.Verdict()
	keys := w.keys.read(ctx, target, w.readInterval(fleet, before, target))
	w.judged.Store(&fleet)
	var verdict decision.Verdict
	verdict, w.timers = decision.Judge(w.timers, fleet, keys, time.Now())
	w.verdict.Store(&verdict)
}

// readInterval returns how old the keys may be. A fleet without any report still has to notice that a snapshot has
// brought back the keys of a database that no board has.
func (w *Watch) readInterval(fleet decision.Fleet, v decision.Verdict, target monitor.Target) time.Duration {
	switch {
	case v.Summary == nil && !fleet.HasReports() && target.Sparing:
		return time.Hour
	case v.Summary == nil && !fleet.HasReports():
		return 5 * time.Minute
	case v.Summary == nil || v.Summary.Busy != "" || len(v.Problems) > 0 || !reflect.DeepEqual(&fleet, w.judged.Load()):
		return 0
	}
	return 10 * time.Second
}
