package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"muster/bootstrap"
)

// firstSecret names the one in the profile that lies beside every new card.
const firstSecret = "00000000"

// secrets are what a card has of the secrets of its fleet.
type secrets struct {
	bootstrap.Epoch
	// followed maps each secret that this board gave up to the ID of the rotation that generated the next one. The next
	// secret lies beside it, for whoever has the former one.
	followed map[string]string
	only     []string // the boards that may have the next secret; nil: all
	image    bool     // the card was put back, and may be older than what the others go by
}

// secrets are what the agent knows of them.
func (a *agent) secrets() bootstrap.Secrets {
	d := a.b.disk.secrets
	_, late, left := a.w.behind(a.b)
	s := bootstrap.Secrets{Epoch: d.Epoch, Replaced: len(d.followed) > 0, Late: late, Left: left, Only: d.only}
	if a.server != nil {
		s.Runs = a.server.trusts
	}
	return s
}

// hears reports whether a board understands the gossip of another one.
func (b *board) hears(o *board) bool {
	own, other := b.disk.secrets.Epoch, o.disk.secrets.Epoch
	spoken := other.Secret
	if other.Phase == bootstrap.PhaseSpeaks {
		spoken = other.Coming()
	}
	return spoken == own.Secret || own.Phase != bootstrap.PhaseAlone && spoken == own.Coming()
}

// takes reports whether the etcd of a board takes the certificate of another one. One that was issued by the next
// authority comes with that authority's own, issued by the former.
func (b *board) takes(o *board) bool {
	trusts, e := b.disk.secrets.Trusts(), o.disk.secrets.Epoch
	if a := b.agent; a != nil && a.server != nil {
		trusts = a.server.trusts
	}
	return strings.Contains(trusts, e.Secret) ||
		e.Phase == bootstrap.PhaseSpeaks && strings.Contains(trusts, e.Coming())
}

// nowhere is the ID of the rotation that replaced a secret when a board was expelled: nothing leads to the next one.
const nowhere = "nowhere"

// behind is where a board goes on whose secret was replaced, as another board nearby shows. left: one shows that
// nothing leads there.
func (w *World) behind(b *board) (next bootstrap.Epoch, late, left bool) {
	own := b.disk.secrets.Epoch
	for _, o := range w.boards {
		if o == b || o.agent == nil || o.host == "" || b.host == "" || !w.near(b, o) {
			continue
		}
		d := o.disk.secrets
		next, late := own.Behind(d.Epoch, d.followed[own.Used()])
		switch {
		case d.followed[own.Used()] == nowhere, late && next == d.Epoch && d.only != nil:
			left = true
		case late:
			return next, true, false
		}
	}
	return own, false, left
}

// advance goes one phase further, or to where the others are by now.
func (a *agent) advance(act bootstrap.Action) {
	d := &a.b.disk.secrets
	before, next := d.Epoch, d.Further()
	if act.Row == bootstrap.Late {
		next, _, _ = a.w.behind(a.b)
	}
	if next.Secret != before.Secret {
		followed := map[string]string{before.Used(): "00000000" + next.Secret, before.Secret: "00000000" + next.Secret}
		delete(followed, next.Secret)
		maps.Copy(followed, d.followed)
		for secret := range followed {
			if d.only != nil {
				followed[secret] = nowhere
			}
		}
		d.followed, d.only, d.image = followed, nil, false
	}
	d.Epoch = next
	a.w.say("%s: is in epoch %v", a.b.name(), next)
	a.w.topology()
}

// askSecret asks another board for the next secret.
func (a *agent) askSecret() {
	board, next := bootstrap.SecretSource(a.state)
	if board == "" || a.w.now-a.askedAt < time.Second || a.w.lossy > 0 && a.w.random.Float64() < a.w.lossy {
		return
	}
	a.askedAt = a.w.now
	a.later(2*time.Millisecond+a.w.some(a.w.late), func() {
		for _, o := range a.w.boards {
			d := o.disk.secrets
			if o.agent != nil && o.agent.gossipID() == board && a.w.visible(a.b, o) && d.Next == next &&
				(d.only == nil || slices.Contains(d.only, a.gossipID())) {
				a.meanwhile(func() { a.steps(func() { a.takeSecret(next, d.only) }) })
			}
		}
	})
}

// takeSecret writes the next secret down, if it still is the one that this board lacks.
func (a *agent) takeSecret(next string, only []string) {
	d := &a.b.disk.secrets
	if _, lacks := bootstrap.SecretSource(a.state); lacks == next && d.Phase == bootstrap.PhaseAlone {
		d.Next, d.only = next, only
	}
}

// requestRotation plays an owner who has the secret changed, and after a while gives up the former one.
func (w *World) requestRotation(b *board, dwell time.Duration) {
	w.changing = true
	a := b.agent
	if a == nil || a.busy || bootstrap.SecretRefusal(a.state, bootstrap.RequestRotate, nil).ID != "" {
		if w.leader() != nil && w.waitsForDead(w.leader()) {
			w.changing = false // it is refused for good
			return
		}
		w.after(5*time.Second, func() { w.requestRotation(w.boards[(b.n+1)%len(w.boards)], dwell) })
		return
	}
	w.drawnKeys++
	next := b.disk.secrets.WithNext(fmt.Sprintf("%08d", w.drawnKeys))
	w.say("%s: the owner has the secret changed: %v", b.name(), next)
	a.steps(func() { b.disk.secrets.Epoch = next })
	w.after(time.Second+dwell, func() { w.finishSecret(b) })
}

// steal has the owner expel a board. It is gone at once, or goes on running until it is locked out.
func (w *World) steal(b *board, runs bool) {
	b.dead, b.stolen = true, true
	if !runs {
		b.switchOff()
	}
	w.changing = true
	w.after(5*time.Second, func() { w.expel(b, w.boards[0]) })
}

// expel plays an owner who tries until the request is accepted, and then brings back the boards that were off.
func (w *World) expel(out, by *board) {
	next := w.boards[(by.n+1)%len(w.boards)]
	a, gone := by.agent, []string{out.disk.id}
	if a == nil || a.busy || bootstrap.SecretRefusal(a.state, bootstrap.RequestExpel, gone).ID != "" {
		w.after(5*time.Second, func() { w.expel(out, next) })
		return
	}
	w.drawnKeys++
	d := &by.disk.secrets
	secret := fmt.Sprintf("%08d", w.drawnKeys)
	only, _ := bootstrap.Followers(a.state, gone)
	w.say("%s: the owner expels %s: only %v follow", by.name(), out.name(), only)
	var writes []func()
	if d.Phase == bootstrap.PhaseSpeaks {
		writes = append(writes, func() { a.advance(bootstrap.Action{Row: bootstrap.Rotate}) })
	}
	a.steps(append(writes, func() { d.Epoch, d.only = d.WithNext(secret), only })...)
	w.after(time.Second, func() { w.finishSecret(by) })
	w.after(10*time.Second, func() { w.bringBack(secret) })
}

// bringBack empties boards that were left behind, and gives them the present profile, as they ask for.
func (w *World) bringBack(secret string) {
	w.after(10*time.Second, func() { w.bringBack(secret) })
	for _, b := range w.boards {
		a := b.agent
		switch {
		case a == nil || a.state.Row != bootstrap.Late || a.do != bootstrap.Hold:
		case b.stolen:
			b.switchOff()
		default:
			w.off(b, 5*time.Second, func() {
				w.take(b)
				w.forget(b.disk)
				b.disk, b.left = &disk{secrets: secrets{Epoch: bootstrap.Epoch{Secret: secret}}}, false
			})
		}
	}
}

// finishSecret tries until no board is left that understands the former secret.
func (w *World) finishSecret(b *board) {
	if a := b.agent; a != nil && !a.busy && bootstrap.SecretRefusal(a.state, bootstrap.RequestRotateFinish, nil).ID == "" {
		a.steps(func() { b.disk.secrets.Finish = b.disk.secrets.Open() })
	}
	w.changing = w.any(func(o *board) bool { return !o.dead && o.disk.secrets.Open() })
	if w.changing {
		w.after(5*time.Second, func() { w.finishSecret(w.boards[(b.n+1)%len(w.boards)]) })
	}
}

// unchanged says what keeps the fleet from having one secret, or "".
func (w *World) unchanged() string {
	if w.changing {
		return "the secret is still being changed: " + w.epochs()
	}
	one := ""
	for _, b := range w.boards {
		if b.agent == nil || b.dead {
			continue
		}
		d := b.disk.secrets
		if one == "" {
			one = d.Secret
		}
		if d.Secret != one || d.Phase != bootstrap.PhaseAlone || b.agent.server != nil && b.agent.server.trusts != one {
			return "not all boards have one secret: " + w.epochs()
		}
	}
	return ""
}

func (w *World) epochs() string {
	var out []string
	for _, b := range w.boards {
		text := b.name() + " " + b.disk.secrets.String()
		if a := b.agent; a != nil && a.server != nil {
			text += " (etcd trusts " + a.server.trusts + ")"
		}
		out = append(out, text)
	}
	return strings.Join(out, ", ")
}

// checkSecrets wants no two members ever two phases apart, whether their boards are on or off: they could not work
// together any more.
func (w *World) checkSecrets() {
	if w.drawnKeys == 0 {
		return
	}
	var cards []*board
	for _, m := range w.truth(w.main).members {
		b := w.hostOf(w.main, m.id)
		if b == nil || b.disk.secrets.image {
			continue
		}
		for _, o := range cards {
			if !neighbours(o.disk.secrets.Epoch, b.disk.secrets.Epoch) {
				w.broke(fmt.Sprintf("secrets: members on %s and %s are two phases apart: %s", o.name(), b.name(),
					w.epochs()))
			}
		}
		cards = append(cards, b)
	}
}

// neighbours reports whether one phase at most lies between two epochs.
func neighbours(a, b bootstrap.Epoch) bool {
	if a.Secret != b.Secret {
		if a.Coming() == b.Secret {
			a, b = b, a
		}
		return b.Coming() == a.Secret && b.Phase == bootstrap.PhaseSpeaks && a.Phase == bootstrap.PhaseAlone
	}
	return a.Phase-b.Phase <= 1 && b.Phase-a.Phase <= 1 && (a.Next == b.Next || a.Phase == bootstrap.PhaseAlone ||
		b.Phase == bootstrap.PhaseAlone)
}
