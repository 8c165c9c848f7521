package rotation

import (
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/hardware"
	"muster/agent/statedir"
	"muster/profiles"
)

func newProfile(t *testing.T) *profiles.Profile {
	t.Helper()
	secret, _ := profiles.NewSecret(nil)
	p, err := profiles.Parse("profile", []byte("cluster: lab\nsecret: "+secret.Reveal()+"\n"))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// joinedDir returns the state directory of a board that has joined the fleet of p.
func joinedDir(t *testing.T, p *profiles.Profile) *statedir.Dir {
	t.Helper()
	dir := keyDir(t)
	record, _, err := dir.Board(hardware.Labelled("one"))
	if err != nil {
		t.Fatal(err)
	}
	record.Fleet = new(p.Fleet())
	if err := dir.Keep(&record, record); err != nil {
		t.Fatal(err)
	}
	return dir
}

// restart opens the secrets as an agent does, and checks that the board stays in its fleet with the current secret.
func restart(t *testing.T, dir *statedir.Dir, joined, installed, current *profiles.Profile) *follower {
	t.Helper()
	r, err := Open(dir, installed, nil, savingHost{}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if !r.SameFleet(joined.Fleet()) {
		t.Fatal("the board refuses its own profile")
	}
	if got := r.Profile(); got.Secret != current.Secret {
		t.Fatalf("the board uses the secret %s instead of %s", got.SecretName(), current.SecretName())
	}
	return &follower{r, t}
}

func TestOldAgeOfSecrets(t *testing.T) {
	const changes = 200
	first := newProfile(t)
	dir := joinedDir(t, first)
	board := restart(t, dir, first, first, first)
	for n := range changes {
		next, staying := newProfile(t), map[string][]byte(nil)
		if n%2 == 0 {
			staying = map[string][]byte{"a": nil}
		}
		board.change(next, staying, 3)
		// Only root writes the current secret into the installed profile, so that may still have the first one.
		restart(t, dir, first, next, next)
		board = restart(t, dir, first, first, next)
	}
	if former, expulsions := len(board.Replaced()), len(board.Expulsions()); former != changes || expulsions != changes/2 {
		t.Errorf("the board remembers %d former secrets and %d expulsions", former, expulsions)
	}
}

// 0.5.0 stored only the last 20 former secrets.
func TestATruncatedListOfSecretsOpens(t *testing.T) {
	first, current := newProfile(t), newProfile(t)
	stored := statedir.Secrets{Present: statedir.Kept{Secret: current.Secret}}
	stored.Epoch.Secret = current.SecretName()
	for n := range 20 {
		stored.Replaced = append(stored.Replaced, statedir.Replaced{Secret: fmt.Sprintf("%08x", n)})
	}
	for name, c := range map[string]struct{ installed, lastUsed, want *profiles.Profile }{
		"the profile has the first secret":   {first, current, current},
		"the profile has the current secret": {current, current, current},
		"the board has left":                 {first, nil, current},
		// The other boards have done the same, or the file is left over from another fleet.
		"the board has since run with the first secret": {first, first, first},
	} {
		t.Run(name, func(t *testing.T) {
			dir := joinedDir(t, first)
			err := dir.KeepSecrets(new(statedir.Secrets), stored)
			if err == nil && c.lastUsed != nil {
				err = dir.KeepProfile(c.lastUsed)
			}
			if err != nil {
				t.Fatal(err)
			}
			restart(t, dir, first, c.installed, c.want)
			if r, err := Open(dir, newProfile(t), nil, savingHost{}, zerolog.Nop()); err != nil || r.SameFleet(first.Fleet()) {
				t.Errorf("another fleet's profile is accepted (%v)", err)
			}
		})
	}
}

// Gossip lists dead boards too, up to 2,000 in the largest fleet. An expulsion needs the key of each board that stays.
func TestANewBoardsKeyIsAlwaysStored(t *testing.T) {
	key, listed := make([]byte, ed25519.PublicKeySize), func(string) bool { return true }
	k := statedir.Keys{Met: map[string]statedir.Met{}}
	for n := range 2000 {
		k.Met[fmt.Sprint(n)] = statedir.Met{Key: key}
	}
	if k = k.Meet("new", "life", key, time.Time{}, listed); k.Met["new"].Key == nil {
		t.Error("the key is missing")
	}
}
