package sim

import (
	"time"

	"muster/agent/internal/rollouts/decision"
	"muster/bootstrap"
	"muster/internal/rollout"
)

// roller models package agent/internal/rollouts. An agent has one only in a scenario with a rollout.
type roller struct {
	*agent
	facts          decision.Facts
	decision       decision.Decision
	changed        bool // this agent runs with the change
	restartRequest bootstrap.RestartRequest
	spared         bool

	request   rollout.Request
	requested time.Duration
	watched   time.Duration // when root last sent facts.Watch
	leadAsked time.Duration

	asking   bool // the URLs of rollout.checks
	calling  bool
	failedAt time.Duration            // of the last request for the lock that failed; 0: none has
	sent     map[string]time.Duration // by the tag of another board's journal
	notes    decision.Notes           // that were sent
}

// pass decides and acts once, and reports whether the agent goes on with its own action.
func (r *roller) pass() bool {
	if r == nil {
		return true
	}
	f := &r.facts
	f.State, f.Request, r.spared = &r.state, r.liveRequest(), false
	if r.w.now-r.watched > rollout.RequestTTL {
		f.Watch = rollout.Request{}
	}
	for range 4 {
		desired := f.Record.Journal.Desired()
		// All editions have the same values.
		f.Fit = decision.Fit{Edition: desired.Change().ID, Unchanged: r.changed == (desired.ID != "")}
		*f = f.Fold()
		if r.decision = r.w.rolling.decide(*f); r.decision.Store == nil {
			break
		}
		if !r.store(*r.decision.Store) {
			return false
		}
	}
	if why, _ := decision.RestartRequest(*f); why == "" {
		r.restartRequest = bootstrap.RestartRequest{}
	} else if r.restartRequest.Since.IsZero() {
		r.restartRequest = bootstrap.RestartRequest{Since: r.w.time(), Why: why, Awaited: true}
		r.wake(0)
	}
	r.askChecks()
	r.exchange()
	r.notes = f.Post(r.notes, r.sendNote)
	switch do := r.decision.Do; do {
	case decision.TakeLock, decision.ReleaseLock:
		r.changeLock(do, rollout.TokenOf(r.b.disk.id))
	case decision.TakeLead:
		if r.server != nil && r.w.now-r.leadAsked >= 5*time.Second {
			r.leadAsked = r.w.now
			_ = r.w.fabric.transfer(r.server, r.server.id) // it is asked for again
		}
	case decision.RestartNow:
		r.steps(func() { r.halt(false) }, func() { r.b.kill(time.Second) })
		return false
	}
	return true
}

// rests reports whether the loop may sleep long, because the board is in its place and others are at work. That halves
// the cost of a seed. News still wakes the loop.
func (r *roller) rests(act bootstrap.Action) bool {
	if r == nil || act.Do != bootstrap.Wait || act.Row != bootstrap.JoinStandby && !r.healthy() {
		return false
	}
	step := r.decision.Step
	return step == rollout.StepNone || step == rollout.StepWaiting && r.facts.Lock.Holder != 0
}

// store writes the record, and reports whether the board still has power.
func (r *roller) store(next rollout.Record) bool {
	if next.Equal(r.facts.Record) {
		return true
	}
	if r.w.cutsAtWrite(r.b) {
		return false
	}
	r.w.checkTrial(r, next.Trial)
	r.w.checkBlame(r, next.Journal)
	r.b.disk.rollout, r.facts.Record = next, next
	r.w.say("%s: rollout %s %s %s; journal %s", r.b.name(), next.Trial.Phase, next.Trial.Result, next.Trial.Why,
		next.Journal.Tag())
	r.wake(0)
	return !r.w.cutsAtWrite(r.b)
}

func (r *roller) storeJournal(j rollout.Journal) bool {
	next := r.facts.Record
	next.Journal = j
	return r.store(next)
}

// encodedMetadata is the field of the gossip metadata that concerns rollouts.
func (r *roller) encodedMetadata() string {
	if r == nil {
		return ""
	}
	m := decision.MetadataOf(r.facts, r.decision, r.facts.Settings)
	if t := r.facts.Record.Trial; r.facts.State == nil && t.Phase != "" {
		m.Step, m.Kind = rollout.StepChanging, t.Change.Kind
	}
	return m.String()
}

// restartRequest is the pending restart. The owner's comes before a rollout's.
func (a *agent) restartRequest() bootstrap.RestartRequest {
	if a.roller == nil || !a.restart.Since.IsZero() {
		return a.restart
	}
	return a.roller.restartRequest
}

// staysUp reports whether the agent goes on although it has decided to restart, because root will reboot the board.
func (r *roller) staysUp() bool {
	if r == nil || !r.restart.Since.IsZero() {
		return false
	}
	why, reboot := decision.RestartRequest(r.facts)
	if r.spared = reboot; reboot {
		r.checkLock()
	}
	return reboot || why == ""
}

// exchange sends the journal to one board for each other journal that the gossip metadata shows.
func (r *roller) exchange() {
	own, peers := r.facts.Record.Journal.Tag(), r.state.Peers
	for i, first := 0, r.w.random.IntN(len(peers)+1); i < len(peers); i++ {
		p := &peers[(first+i)%len(peers)]
		tag := rollout.ParseMetadata(p.Rollout).Journal
		if p.Alive && tag != own && r.w.now-r.sent[tag] >= 2*time.Second {
			r.sent[tag] = r.w.now
			r.sendJournal(r.w.boardOf(p.ID), true)
		}
	}
}

func (r *roller) sendJournal(to *board, wantsAnswer bool) {
	w, j := r.w, r.facts.Record.Journal
	if w.random.Float64() < w.lossy {
		return
	}
	w.after(5*time.Millisecond+w.some(w.late), func() {
		if !w.visible(r.b, to) {
			return
		}
		if o := to.agent.roller; o.storeJournal(o.facts.Record.Journal.Merge(j)) && wantsAnswer {
			o.sendJournal(r.b, false)
		}
	})
}

// sendNote sends a note about a batch, with the journal.
func (r *roller) sendNote(board string, n decision.Note) {
	w, j, to := r.w, r.facts.Record.Journal, r.w.boardOf(board)
	if w.random.Float64() < w.lossy {
		return
	}
	w.after(5*time.Millisecond+w.some(w.late), func() {
		if !w.visible(r.b, to) {
			return
		}
		if o := to.agent.roller; o.storeJournal(o.facts.Record.Journal.Merge(j)) {
			o.facts.Heard = o.facts.Heard.With(r.b.hardware, n, w.time())
			o.wake(0)
		}
	})
}

// version is the version in the gossip metadata. Only rollouts read it.
func (r *roller) version() string {
	if r == nil {
		return ""
	}
	return r.facts.Version
}

func (w *World) boardOf(id string) *board {
	for _, b := range w.boards {
		if b.hardware == id {
			return b
		}
	}
	return nil
}

// readLock follows a read of the member list.
func (r *roller) readLock() {
	if r == nil || r.facts.State == nil || !r.facts.WatchesLock() && r.w.time().Sub(r.facts.Lock.AsOf) < time.Minute {
		return
	}
	for _, s := range r.endpoints() {
		if holder, err := r.w.fabric.rolloutHolder(s); err == nil {
			r.noteLock(holder)
			return
		}
	}
}

func (r *roller) noteLock(holder uint32) {
	l := &r.facts.Lock
	if l.AsOf = r.w.time(); l.Holder != rollout.Token(holder) {
		l.Holder = rollout.Token(holder)
		r.wake(0)
	}
}

// changeLock makes one request for the lock. The request outlives its agent, and its answer may get lost.
func (r *roller) changeLock(do decision.Effect, token rollout.Token) {
	w, servers := r.w, r.endpoints()
	if r.calling || w.now-r.failedAt < time.Second || len(servers) == 0 {
		return
	}
	r.calling = true
	change := w.fabric.releaseRolloutLock
	if do == decision.TakeLock {
		change, r.facts.Lock.Doubt = w.fabric.takeRolloutLock, w.time()
	}
	w.after(2*time.Millisecond+w.some(200*time.Millisecond), func() {
		holder, err := change(servers[0], uint32(token))
		w.say("%s: rollout %s: %v", r.b.name(), do, err)
		if w.plant.lockExpires && err == nil && holder == uint32(token) {
			w.expireLock(holder)
		}
		if r.calling = false; err != nil || w.random.Float64() < w.lossy {
			if r.failedAt = w.now; do == decision.TakeLock {
				r.facts.Lock.Doubt = w.time()
			}
			return
		}
		if r.failedAt == 0 {
			r.facts.Lock.Doubt = time.Time{}
		}
		r.noteLock(holder)
	})
}

func (r *roller) liveRequest() rollout.Request {
	if r.w.now-r.requested > rollout.RequestTTL {
		return rollout.Request{}
	}
	return r.request
}

// answer takes root's request, and answers from the last pass.
func (r *roller) answer(q rollout.Request) rollout.Reply {
	if !r.storeJournal(r.facts.Reported(q)) {
		return rollout.Reply{}
	}
	f := r.facts
	f.Request = r.liveRequest()
	reply := f.Reply(q, r.decision)
	reply.Version, reply.Spared = f.Version, r.spared && q == r.request
	if reply.Run = r.bootedAt.String(); q.Stage == rollout.StageWatch {
		r.facts.Watch, r.watched = q, r.w.now
		return reply
	}
	if reply.Refusal == "" && (q.Stage == rollout.StageWait || q.Attempt == f.Record.Trial.Attempt ||
		q.Attempt == r.request.Attempt) {
		if q != r.request {
			r.wake(0)
		}
		r.request, r.requested = q, r.w.now
	}
	return reply
}

func (r *roller) progress() rollout.Progress { return r.facts.Progress(r.decision) }

// running returns the roller of a board's agent once that has made a pass; else nil.
func (b *board) running() *roller {
	if b.agent == nil || b.agent.roller == nil || b.agent.roller.facts.State == nil {
		return nil
	}
	return b.agent.roller
}
