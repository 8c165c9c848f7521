package remote

import (
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/profiles"
)

func (l *lab) change(of map[string]string, board, to string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	of[board] = to
}

// expel does what the command does with the fleet, in a new run.
func (l *lab) expel(board string) (*Fleet, error) {
	f, client := l.requesting("127.0.34.1")
	if err := f.Distrust(l.t.Context(), []string{board}); err != nil {
		return f, err
	}
	return f, client.ChangeSecret(l.t.Context(), must(profiles.NewSecret(rand.Reader)), []string{board})
}

func (l *lab) mustRefuse(err error, why string) {
	l.t.Helper()
	if p := problem.Refused(err); p.Remedy.Cause != problem.NoBoardProved.Code || !strings.Contains(p.Fault, why) {
		l.t.Errorf("want a refusal that says %q: %v", why, err)
	}
	l.mustHaveRequested("")
}

func TestALostBoardGetsNoSecretUnderAnotherID(t *testing.T) {
	for name, c := range map[string]struct{ as, card, why string }{
		"a known ID":     {"two", "own", "does not have the identity key of two"},
		"without a key":  {"two", "", "does not have the identity key of two"},
		"an invented ID": {"three", "own", "has not seen it before"},
	} {
		t.Run(name, func(t *testing.T) {
			l := twoBoards(t, "")
			l.change(l.poses, "one", c.as)
			l.change(l.cards, "one", c.card)
			l.profile.Discovery.Seeds = []profiles.Seed{{Host: "127.0.34.2", Port: l.profile.Discovery.GossipPort}}
			cache := l.command("").files[0]
			before := must(os.ReadFile(cache))
			if f, err := l.expel("one"); err != nil || f.TargetKnownSince().IsZero() {
				t.Errorf("beside a board that stays: %v", err)
			}
			l.mustHaveRequested("two")

			if err := os.WriteFile(cache, before, 0o600); err != nil {
				t.Fatal(err)
			}
			l.stop("two")
			_, err := l.expel("one")
			l.mustRefuse(err, c.why)
		})
	}
}

func TestEveryConnectionOfAnExpulsionProvesTheKey(t *testing.T) {
	l := twoBoards(t, "")
	f, client := l.requesting("127.0.34.2")
	if err := f.Distrust(t.Context(), []string{"one"}); err != nil {
		t.Fatal(err)
	}
	l.stop("two") // while the owner reads the prompt
	l.change(l.poses, "one", "two")
	l.start("one", "127.0.34.2")
	if client.ChangeSecret(t.Context(), l.profile.Secret, []string{"one"}) == nil {
		t.Error("the request was accepted")
	}
	l.mustHaveRequested("")
}

func TestAReFlashedBoardKeepsItsOldKeyUntilTheCacheIsDeleted(t *testing.T) {
	l := twoBoards(t, "")
	l.change(l.cards, "two", "new")
	l.mustReach(l.command("127.0.34.2"), "two", "")
	f, err := l.expel("one")
	l.mustRefuse(err, "does not have the identity key of two")
	if hint := problem.Refused(err).Remedy.String(); !strings.Contains(hint, "delete "+f.files[0]+",") {
		t.Error(hint)
	}
	os.Remove(f.files[0])
	if f, err = l.expel("one"); err != nil || !f.TargetKnownSince().IsZero() {
		t.Errorf("with an empty cache: %v, known since %v", err, f.TargetKnownSince())
	}
	l.mustHaveRequested("two")
}

func TestAnExpelledKeyIsVoidUnderTheNewSecret(t *testing.T) {
	l := twoBoards(t, "")
	f, _ := l.requesting("")
	if err := f.Distrust(t.Context(), []string{"one"}); err != nil {
		t.Fatal(err)
	}
	l.profile = l.profile.With(must(profiles.NewSecret(rand.Reader)))
	if err := f.AddSecret(l.profile.Secret); err != nil {
		t.Fatal(err)
	}
	l.authority.Store(must(l.profile.Authority()))
	_, err := l.expel("two")
	l.mustRefuse(err, "127.0.34.1 is being expelled")
}

func TestWhichKeysCount(t *testing.T) {
	now, k := time.Now(), keyring{}
	meet := func(ago time.Duration, id, name string) {
		k = k.meet(control.Directory{Boards: []control.Whereabouts{{ID: id, Name: name}},
			Keys: map[string][]byte{id: make([]byte, ed25519.PublicKeySize)}}, now.Add(-ago))
	}
	meet(3*settledAge, "a", "raspberrypi")
	meet(2*settledAge, "a", "pi-1")
	meet(2*settledAge, "b", "pi-2")
	meet(time.Hour, "c", "pi-3")
	meet(0, "d", "pi-4")
	for i := range 80 {
		meet(0, "a", fmt.Sprint("alias-", i))
	}
	for lost, want := range map[string]string{"": "a b", "pi-1": "b", "alias-79": "b", "b": "a", "a pi-2": "c", "a b c": "d",
		"a b c d": ""} {
		got := slices.Sorted(maps.Keys(k.without(strings.Fields(lost)).oldest(now)))
		if strings.Join(got, " ") != want {
			t.Errorf("without %q: %q, want %q", lost, got, want)
		}
	}
	for i := range maxKeys {
		meet(0, fmt.Sprint(i), "invented")
	}
	if len(k) != maxKeys+2 || len(k.oldest(now)) != 2 {
		t.Errorf("after a flood: %d keys, %+v", len(k), k["a"])
	}
	if meet(-settledAge, "e", "pi-5"); k["e"].Key == nil {
		t.Error("a day after the flood, a new board's key is not learned")
	}
}
