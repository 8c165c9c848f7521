package sim

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

const forEver = 24 * time.Hour

// operation is a command on one board. Restores, deletions and snapshots need real keys, so only the scenarios on boards
// play them.
type operation struct {
	name  string
	rolls Kind                         // "": it is no rollout
	start func(*agent) problem.Problem // returns the refusal, if there is one
	done  func(*board) bool            // nil: every state here must refuse it
}

func operations() []operation {
	request := func(o bootstrap.Request) func(*agent) problem.Problem {
		return func(a *agent) problem.Problem {
			refusal := bootstrap.RequestProblem(a.state, o, nil)
			if refusal.ID == "" {
				a.b.left = o == bootstrap.RequestLeave
				a.accept(o)
			}
			return refusal
		}
	}
	return []operation{
		{"settings", RollSettings, startRollout, hasRolled},
		{"upgrade", RollPackage, startRollout, hasRolled},
		{"reboot", RollReboot, startRollout, hasRolled},
		{"restart", "", func(a *agent) (none problem.Problem) {
			a.w.inject(Fault{Kind: Restart, Board: a.b.n})
			return none
		}, func(b *board) bool { return b.agent != nil && b.agent.restart.Since.IsZero() && b.w.startable(b) }},
		{"leave", "", request(bootstrap.RequestLeave), func(b *board) bool { return b.disk.Intent.Do == bootstrap.IntentLeft }},
		{"recover", "", request(bootstrap.RequestRecover), nil},
		{"yield", "", request(bootstrap.RequestYield), nil},
		{"claim", "", request(bootstrap.RequestClaim), nil},
	}
}

func startRollout(a *agent) problem.Problem {
	r := a.roller
	refusal := r.facts.RequestProblem(r.decision)
	switch {
	case refusal.ID != "":
	case a.w.rolling.change.Kind == rollout.Settings:
		r.storeJournal(r.facts.Record.Journal.WithEdition("new"))
	default:
		for _, b := range a.w.boards {
			a.w.root(b)
		}
	}
	return refusal
}

// hasRolled reports whether the rollout is over, and every board that can write runs with the change.
func hasRolled(asked *board) bool {
	return !asked.w.any(func(b *board) bool {
		return b.boots > 0 && !b.dead && b.full == faultNone && (b.running() == nil || !b.running().changed)
	}) && asked.running().progress().State == rollout.Idle
}

// haltRollout requests settings that kill the first board, and plays until the rollout has halted.
func (w *World) haltRollout(t *testing.T, asked *board) {
	w.rolling.change, w.rolling.harm = rollout.Change{Kind: rollout.Settings}, kills
	startRollout(asked.agent)
	if !w.playUntil(w.now+3*time.Minute, func() bool { return asked.running().progress().State == rollout.Halted }) {
		t.Fatalf("the rollout has not halted: %s\n%s", w.result.Broken, w.rows())
	}
}

// TestOperationsFromAwkwardStates starts each operation beside a trouble that never ends by itself. The operation must be
// refused at once, or finish with no other help than its own hints ask for.
func TestOperationsFromAwkwardStates(t *testing.T) {
	strike := func(role string, f Fault) func(*testing.T, *World, *board) {
		return func(_ *testing.T, w *World, _ *board) {
			f.Board = w.inRole(role)[0].n
			w.inject(f)
		}
	}
	for _, state := range []struct {
		name    string
		boards  int
		begin   func(t *testing.T, w *World, asked *board)
		refuses []string
	}{
		{"a full database", 4, strike("voter", Fault{Kind: Stock, N: 101}), nil},
		{"an open rotation", 4, func(_ *testing.T, w *World, asked *board) { w.requestRotation(asked, forEver) }, nil},
		{"a halted rollout", 5, func(t *testing.T, w *World, asked *board) { w.haltRollout(t, asked) },
			[]string{"settings", "upgrade", "reboot"}},
		{"a missing voter", 3, strike("voter", Fault{Kind: Dead}), []string{"leave"}},
		{"a voter's read-only disk", 3, strike("voter", Fault{Kind: ReadOnly, For: forEver}), []string{"leave"}},
		{"a standby's read-only disk", 4, strike("standby", Fault{Kind: ReadOnly, For: forEver}), nil},
	} {
		for _, op := range operations() {
			t.Run(op.name+"/"+state.name, func(t *testing.T) {
				s := faulty(state.boards, 3, Fault{At: forEver, Kind: cmp.Or(op.rolls, RollSettings), For: time.Minute})
				s.Spare = 1
				w := newWorld(s, plant{})
				w.verbose = true
				w.play(22 * time.Second)
				asked := w.inRole("voter")[2]
				state.begin(t, w, asked)
				w.play(time.Minute)
				refusal := op.start(asked.agent)
				if refused := refusal.ID != ""; refused != (op.done == nil || slices.Contains(state.refuses, op.name)) {
					t.Fatalf("refused: %t %s", refused, refusal.Text())
				} else if refused {
					return
				}
				asked.agent.wake(0)
				w.after(2*time.Minute, func() { w.followHintsOf(asked) })
				if !w.playUntil(w.now+25*time.Minute, func() bool { return op.done(asked) }) {
					t.Errorf("not finished: %s\n%s\n%s", w.result.Broken, w.rows(), strings.Join(last(w.result.Log, 12), "\n"))
				}
			})
		}
	}
}

// followHintsOf plays an owner who watches an operation on one board, and takes the steps that it names.
func (w *World) followHintsOf(asked *board) {
	w.after(ownerPause, func() { w.followHintsOf(asked) })
	r := asked.running()
	if r == nil {
		return
	}
	shown := r.progress().Steps.Union(bootstrap.Decide(r.state).Hint.Steps)
	w.say("the owner reads: %q", shown.Lines())
	names := func(c *problem.Cause) bool {
		steps := c.Remedy().Steps
		return slices.Contains(shown, steps[len(steps)-1])
	}
	switch spare := w.boards[len(w.boards)-1]; {
	case names(problem.AwaitsHealthyVoters) && spare.boots == 0:
		spare.switchOn()
	case names(problem.AwaitsRoom) && w.store.live > 0:
		w.dropKeys()
	case names(problem.LockStuck):
		r.resume(false)
	case names(problem.AgentRestartsSoon):
		asked.kill(time.Second)
	}
}

func (w *World) play(long time.Duration) { w.playUntil(w.now+long, func() bool { return false }) }

// playUntil plays until done, a broken rule or the limit, and reports whether it was the first of these.
func (w *World) playUntil(limit time.Duration, done func() bool) bool {
	for w.now < limit && w.result.Broken == "" {
		if done() {
			return true
		}
		w.next()
	}
	return false
}

func (w *World) inRole(role string) (found []*board) {
	for _, b := range w.boards {
		if b.agent != nil && bootstrap.Role(b.agent.state) == role {
			found = append(found, b)
		}
	}
	return found
}
