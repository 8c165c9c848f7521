// Package rollouts runs this board's part of a rollout, which takes new settings, an upgrade or a reboot through the
// fleet board by board.
//
// The rules are in package decision, which does no I/O so that it can be simulated. This package does the I/O: it
// stores the record, takes and releases the rollout lock, exchanges the journal with other boards, and answers requests
// from root's commands and the operator.
//
// The agent's loop calls [Service.Pass] after each of its own decisions. All methods are safe for concurrent use.
package rollouts

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/internal/debstore"
	"muster/agent/internal/monitor"
	"muster/agent/internal/peer"
	"muster/agent/internal/rollouts/decision"
	"muster/agent/internal/wake"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/debfile"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/signed"
	"muster/profiles"
)

// Config describes the running agent.
type Config struct {
	Dir     *statedir.Dir
	RunDir  string
	Router  *peer.Router
	Log     zerolog.Logger
	Version string
	Run     string // the random ID of this run of the agent
	Boot    string // the ID of this boot
	Started time.Time
}

// Fleet is what a pass needs of the components that run once the board has a profile. Zero: there is none.
type Fleet struct {
	File    *profiles.Profile // the profile file
	Profile *profiles.Profile // in force: File under the edition
	Monitor *monitor.Cluster
	Gossips bool
}

// Service is a board's part in rollouts.
type Service struct {
	config   Config
	inForce  rollout.Overlay // the edition that this agent started with
	Changed  wake.Signal     // fires when the loop should make a pass
	Record   func(control.Event)
	Packages *debstore.Store

	mu         sync.Mutex
	facts      decision.Facts // State is nil before the first pass
	decision   decision.Decision
	fleet      Fleet
	settings   ownSettings
	request    rollout.Request
	asked      time.Time // when request was last repeated
	spared     bool
	leaving    bool      // root was told that the board is spared
	restartDue time.Time // since when the trial has needed a restart
	unsaved    string    // why the record could not be stored; "": it is on disk
	conflict   string    // why the edition in force does not fit the profile file
	lock       lockClient
	exchange   exchange
	follower   follower
	checker    checker
	lost       bool // Open found the record unreadable

	watch      rollout.Request // root's last of StageWatch
	watched    time.Time
	leadAsked  time.Time
	background sync.WaitGroup
}

// Open reads the record and counts this start of the agent.
func Open(c Config) *Service {
	s := &Service{config: c, Changed: wake.New(), Record: func(control.Event) {}, exchange: newExchange()}
	s.Packages = debstore.Open(c.Dir.Path(signed.PackagesDir), c.Router, s.Changed.Send)
	s.follower.readRecord(s)
	s.checker.readRecord(c)
	stored, err := statedir.RolloutOf(c.Dir.Path())
	if s.lost = err != nil; s.lost {
		c.Log.Warn().Err(err).Msg("cannot read rollout.json, so the fleet's settings will be fetched again from the " +
			"other boards. If this repeats, check this board's disk")
	}
	s.facts = decision.Facts{Record: stored, Started: c.Started, Version: c.Version, Boot: c.Boot,
		CompareVersions: debfile.Compare}
	s.store(stored.Started(c.Version, s.facts.Boot))
	// After a start that could not be counted, a change that crashes the agent would be tried for ever.
	if s.inForce = stored.Applied; s.unsaved == "" {
		s.inForce = s.facts.Record.InForce()
	} else if t := &s.facts.Record.Trial; t.Change.Kind == rollout.Settings && t.Overlay != (rollout.Overlay{}) &&
		t.Phase != rollout.Releasing {
		t.Phase, t.Undone, t.Why = rollout.Back, true, "the disk takes no writes (rollout.json could not be saved)"
	}
	return s
}

// Lost reports whether Open had to begin with an empty record.
func (s *Service) Lost() bool { return s.lost }

// Pass decides and acts once. state is the loop's, after its decision. It reports whether the agent must restart at
// once.
func (s *Service) Pass(ctx context.Context, state bootstrap.State, f Fleet) (restart bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fleet, s.facts.State, s.spared = f, &state, false
	s.settings.update(f, s.facts.Record)
	s.observe()
	s.follower.follow(s)
	before := s.decision
	// A stored record calls for the next decision at once. A failing disk ends the series.
	for range 4 {
		s.facts = s.facts.Fold()
		if s.decision = decision.Decide(s.facts); s.decision.Store == nil || !s.store(*s.decision.Store) {
			break
		}
		s.settings.update(f, s.facts.Record)
		s.facts.Fit = s.settings.fit
		s.Changed.Send()
	}
	if why, _ := decision.RestartRequest(s.facts); why == "" {
		s.restartDue = time.Time{}
	} else if s.restartDue.IsZero() {
		s.restartDue = state.Now
		s.Changed.Send()
	}
	if before.Step != s.decision.Step {
		s.logStep()
	}
	if f.Monitor != nil {
		s.lock.act(ctx, s)
		s.takeLead(ctx)
		s.checker.ask(ctx, s)
		s.exchange.ask(s)
	}
	return s.decision.Do == decision.RestartNow
}

func (s *Service) observe() {
	f := &s.facts
	f.Request = s.liveRequest(f.State.Now)
	if f.Watch = s.watch; f.State.Now.Sub(s.watched) > rollout.RequestTTL {
		f.Watch = rollout.Request{}
	}
	f.Fit, f.Settings = s.settings.fit, s.settings.tag
	if p := s.fleet.Profile; p != nil {
		f.Gate = rollout.Gate{HealthyFor: p.Rollout.HealthyFor, Timeout: p.Rollout.Timeout,
			Probation: cmp.Or(p.Rollout.Probation, -1)}
		f.CheckURLs = p.Rollout.Checks
		read := s.fleet.Monitor.RolloutLock()
		f.Database = s.fleet.Monitor.Database()
		f.Lock = decision.Lock{Holder: rollout.Token(read.Holder), AsOf: read.At, Doubt: s.lock.doubt}
	}
}

// store writes the record, and reports success. The journal takes effect even if the write fails, because other boards
// have copies and wait for this one to agree. So do going back, and a reboot of this board alone.
func (s *Service) store(r rollout.Record) bool {
	before := s.facts.Record
	if r.Equal(before) && s.unsaved == "" {
		return true
	}
	if err := s.config.Dir.KeepRollout(r); err != nil {
		if s.unsaved != err.Error() {
			s.config.Log.Error().Err(err).Msg("cannot write rollout.json. This board cannot take part in rollouts " +
				"until the file is writable. Check whether the disk is full or read-only")
		}
		s.unsaved, s.facts.Unsaved, s.facts.Record.Journal = err.Error(), true, r.Journal
		if r.Trial.Phase == rollout.Back {
			s.facts.Record.Trial = r.Trial
		} else if r.Trial != before.Trial && decision.GoesOnUnsaved(cmp.Or(r.Trial, before.Trial)) {
			s.facts.Record.Trial, s.facts.Record.Last = r.Trial, r.Last
			s.Changed.Send()
		}
		return false
	}
	s.facts.Record, s.facts.Unsaved, s.unsaved = r, false, ""
	if r.Last != before.Last && r.Last.Result != rollout.ResultWithdrawn {
		text := r.Last.Change.String() + " failed on this board"
		if r.Last.Result == rollout.ResultPassed {
			text = r.Last.Change.String() + " passed the health check on this board"
		}
		if r.Last.Why != "" {
			text += ": " + r.Last.Why
		}
		var next problem.Remedy
		if r.Last.Result != rollout.ResultPassed {
			next = problem.RolloutSaysMore.Remedy()
		}
		s.logWithRemedy(string(r.Last.Result), text, next)
	}
	return true
}

func (s *Service) logStep() {
	switch d, t := s.decision, s.facts.Record.Trial; {
	case !d.Step.Holds() || t.Phase == rollout.Releasing:
	case d.Step == rollout.StepChanging && t.Host != "":
		s.log(string(d.Step), t.Change.String()+": starting on this board, in a batch of standbys")
	case d.Step == rollout.StepChanging && s.facts.Unsaved:
		s.log(string(d.Step), t.Change.String()+": starting on this board, whose disk takes no writes")
	case d.Step == rollout.StepChanging:
		s.log(string(d.Step), t.Change.String()+": starting on this board, which now holds the rollout lock")
	case d.Step == rollout.StepChecking && t.Phase != rollout.Hosting:
		// Why would name the ordinary state of an agent that has just started as a fault.
		s.log(string(d.Step), t.Change.String()+": running the health check on this board")
	default:
		s.log(string(d.Step), t.Change.String()+": "+d.Why)
	}
}

func (s *Service) log(name, text string) { s.logWithRemedy(name, text, problem.Remedy{}) }

func (s *Service) logWithRemedy(name, text string, remedy problem.Remedy) {
	line := s.config.Log.Info().Str("rollout", name)
	if hint := remedy.String(); hint != "" {
		line = line.Str("hint", hint)
	}
	line.Msg(text)
	s.Record(control.Event{Kind: "rollout", Name: name, Text: text, Hint: remedy.String(), Steps: remedy.Steps})
}

// Spare is called when the loop has decided to restart for View.Restart. It reports whether the agent must go on
// instead, because root will reboot the board.
func (s *Service) Spare() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	why, reboot := decision.RestartRequest(s.facts)
	s.spared = reboot
	return reboot || why == "" // the restart request may have ended in this pass
}

// EncodedMetadata returns the field of the gossip metadata that concerns rollouts.
func (s *Service) EncodedMetadata() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.metadata().String()
}

func (s *Service) metadata() rollout.Metadata {
	m := decision.MetadataOf(s.facts, s.decision, s.settings.tag)
	if s.facts.State == nil && s.facts.Record.Trial.Phase != "" {
		// The gossip metadata is first published before the first decision.
		m.Step, m.Kind = rollout.StepChanging, s.facts.Record.Trial.Change.Kind
	}
	return m
}

// View is what the agent shows of rollouts.
type View struct {
	Progress rollout.Progress
	Warnings []problem.Problem
	Restart  bootstrap.RestartRequest // that the trial needs; zero: none
	Active   bool                     // timers run, so the loop must not sleep long
	InTrial  bool                     // the other boards wait for this one
}

// View describes the last pass.
func (s *Service) View() View {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.facts.Progress(s.decision)
	why, _ := decision.RestartRequest(s.facts)
	// A board that waits for another's lock is woken when that board's gossip metadata changes.
	rests := s.decision.Step == rollout.StepWaiting && s.facts.Lock.Holder != 0
	// Only the board with the rollout lock restarts, so a leader need not listen long for other restarts.
	return View{Progress: p, Restart: bootstrap.RestartRequest{Since: s.restartDue, Why: why, Awaited: why != ""},
		Warnings: slices.Concat(s.facts.Warnings(p), s.settingsWarnings(p), s.follower.warnings()),
		Active:   s.decision.Step != rollout.StepNone && !rests, InTrial: s.facts.Record.Trial.Phase != ""}
}
