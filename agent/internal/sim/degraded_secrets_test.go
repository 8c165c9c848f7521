package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
)

// TestSecretChangesFromAwkwardStates rotates and expels in a fleet whose trouble never ends by itself. The trouble begins
// before the command or during its work. The command must finish, with no other help than its hints ask for.
func TestSecretChangesFromAwkwardStates(t *testing.T) {
	const requested = 90 * time.Second
	for _, state := range []struct {
		name   string
		boards int
		fault  Fault
		role   string // of the board that it strikes
	}{
		{"a full database", 4, Fault{Kind: Stock, N: 101}, "voter"},
		{"a missing voter", 3, Fault{Kind: Dead}, "voter"},
		{"a voter's read-only disk", 3, Fault{Kind: ReadOnly, For: forEver}, "voter"},
		{"a standby's read-only disk", 4, Fault{Kind: ReadOnly, For: forEver}, "standby"},
	} {
		for _, command := range []string{"rotate", "expel", "expel in an open rotation"} {
			for _, offset := range []time.Duration{-65 * time.Second, -20 * time.Second, 0, 4 * time.Second} {
				t.Run(fmt.Sprint(command, "/", state.name, "/", offset), func(t *testing.T) {
					w := newWorld(faulty(state.boards, 3), plant{})
					w.verbose = true
					w.play(22 * time.Second)
					voters := w.inRole("voter")
					asked, out := voters[2], voters[0]
					if strings.HasSuffix(command, "rotation") {
						w.requestRotation(asked, forEver)
					}
					state.fault.Board = w.inRole(state.role)[0].n
					w.after(requested+offset-w.now, func() { w.inject(state.fault) })
					w.playUntil(requested, func() bool { return false })
					w.mustChangeSecret(t, command, asked, out)
				})
			}
		}
	}
}

func TestSecretChangesBesideAHaltedRollout(t *testing.T) {
	for _, command := range []string{"rotate", "expel"} {
		t.Run(command, func(t *testing.T) {
			w := newWorld(faulty(5, 3, Fault{At: forEver, Kind: RollSettings, For: time.Minute}), plant{})
			w.verbose = true
			w.play(22 * time.Second)
			voters := w.inRole("voter")
			w.haltRollout(t, voters[2])
			w.mustChangeSecret(t, command, voters[2], voters[0])
		})
	}
}

// mustChangeSecret rotates, or else expels the board out, and wants all living boards to trust only the new secret.
func (w *World) mustChangeSecret(t *testing.T, command string, asked, out *board) {
	secret, request := fmt.Sprintf("%08d", w.drawnKeys+1), bootstrap.RequestExpel
	if command == "rotate" {
		request = bootstrap.RequestRotate
	}
	w.insist(asked, request, out)
	done := w.playUntil(w.now+10*time.Minute, func() bool {
		return !w.any(func(b *board) bool {
			a := b.agent
			return !b.dead && (a == nil || b.disk.secrets.Trusts() != secret ||
				a.server != nil && a.server.trusts != secret)
		})
	})
	if !done {
		t.Errorf("not finished: %s\n%s\n%s\n%s", w.result.Broken, w.epochs(), w.rows(),
			strings.Join(last(w.result.Log, 12), "\n"))
	}
}

// insist plays an owner who repeats a command until it is accepted, and follows the hints of that one board.
func (w *World) insist(asked *board, request bootstrap.Request, out *board) {
	accepted := false
	var visit func()
	visit = func() {
		w.after(ownerPause, visit)
		s := asked.agent.state
		act := bootstrap.Decide(s)
		w.giveUpBoard(act.Hint.Cause, act.Hint.Steps)
		for _, warning := range s.Warnings {
			w.giveUpBoard(warning.Remedy.Cause, warning.Remedy.Steps)
		}
		switch refusal := bootstrap.SecretRefusal(s, request, []string{out.disk.id}); {
		case accepted, asked.agent.busy:
		case refusal.ID != "":
			w.say("refused: %s", refusal.Text())
			w.giveUpBoard(refusal.Remedy.Cause, refusal.Remedy.Steps)
		case request == bootstrap.RequestRotate:
			accepted = true
			w.requestRotation(asked, 0)
		default:
			accepted, out.dead, out.stolen = true, true, true
			w.expel(out, asked)
		}
	}
	visit()
}

// giveUpBoard takes the step that a hint names for a board that cannot be repaired.
func (w *World) giveUpBoard(cause string, steps problem.Steps) {
	var ids []string
	for _, s := range steps {
		ids = append(ids, s.Board)
	}
	for _, b := range w.withID(ids...) {
		switch lead := w.leader(); {
		case cause == problem.SecretAwaitsDisk.Code && b.power:
			b.dead = true
			b.switchOff()
		case cause == problem.SecretAwaitsVoter.Code && b.dead && lead != nil:
			w.injectBoard(b, Fault{Kind: RemoveByHand})
		}
	}
}
