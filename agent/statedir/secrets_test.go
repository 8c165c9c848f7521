package statedir

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"muster/bootstrap"
	"muster/internal/wholefile"
	"muster/profiles"
)

func secretProfile(t *testing.T) (*profiles.Profile, profiles.Secret) {
	t.Helper()
	first, err := profiles.NewSecret(nil)
	if err != nil {
		t.Fatal(err)
	}
	next, err := profiles.NewSecret(nil)
	if err != nil {
		t.Fatal(err)
	}
	return (&profiles.Profile{Cluster: "lab"}).With(first), next
}

func TestSecretsThroughAllPhases(t *testing.T) {
	d := newDir(t)
	p, secret := secretProfile(t)
	name := p.With(secret).SecretName()
	s, err := SecretsOf(d.path, p)
	if err != nil || s.Epoch != (bootstrap.Epoch{Secret: p.SecretName()}) || s.InForce(p) != p || s.Next(p) != nil {
		t.Fatalf("before any change: %+v, %v", s, err)
	}
	epoch, found := s.Epoch.WithNext(name), secret
	for _, want := range []profiles.Secret{p.Secret, p.Secret, p.Secret, secret} {
		next, err := s.Into(epoch, p, found)
		if err != nil {
			t.Fatal(err)
		}
		if err := d.KeepSecrets(&s, next); err != nil {
			t.Fatal(err)
		}
		again, err := SecretsOf(d.path, p)
		if err != nil || again.Epoch != epoch || again.InForce(p).Secret != want ||
			(again.Next(p) == nil) == epoch.Open() {
			t.Errorf("in epoch %v: %+v, %v", epoch, again, err)
		}
		epoch, found = epoch.Further(), profiles.Secret{}
	}
	// A board that has the former secret alone finds the present one by what this board keeps.
	if len(s.Replaced) != 1 {
		t.Fatalf("%+v", s.Replaced)
	}
	r := s.Replaced[0]
	if got, err := p.FindNext(r.Next, r.RotationID); err != nil || got != secret || r.Secret != p.SecretName() {
		t.Errorf("found %v, %v", got, err)
	}
	if other, _ := secretProfile(t); true {
		if s, err := SecretsOf(d.path, other); err != nil || s.Epoch.Secret != other.SecretName() {
			t.Errorf("for a profile of another fleet: %+v, %v", s, err)
		}
	}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%x"} {
		if strings.Contains(fmt.Sprintf(verb, s), secret.Reveal()) {
			t.Errorf("%s prints the secret", verb)
		}
	}
}

func TestSecretsOfABoardThatWasLeftBehind(t *testing.T) {
	p, second := secretProfile(t)
	_, third := secretProfile(t)
	two, three := p.With(second).SecretName(), p.With(third).SecretName()
	s := Secrets{Epoch: bootstrap.Epoch{Secret: p.SecretName()}}
	s, err := s.Into(s.Epoch.WithNext(two).Further().Further(), p, second)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Into(bootstrap.Epoch{Secret: three}, p, profiles.Secret{}); err == nil {
		t.Error("it went on with a secret that it does not have")
	}
	s, err = s.Into(bootstrap.Epoch{Secret: three}, p, third)
	if err != nil || s.Present.Secret != third || len(s.Replaced) != 2 {
		t.Fatalf("%+v, %v", s, err)
	}
	// From the first to the second, and on to the third.
	at := p
	for _, r := range []Replaced{s.Replaced[1], s.Replaced[0]} {
		next, err := at.FindNext(r.Next, r.RotationID)
		if err != nil || r.Secret != at.SecretName() {
			t.Fatalf("%+v: %v", r, err)
		}
		at = at.With(next)
	}
	if at.Secret != third {
		t.Error("the chain leads elsewhere")
	}
}

// TestNothingLeadsPastAnExpulsion: whoever has any secret of before finds no way to the present one.
func TestNothingLeadsPastAnExpulsion(t *testing.T) {
	p, second := secretProfile(t)
	_, third := secretProfile(t)
	s := Secrets{Epoch: bootstrap.Epoch{Secret: p.SecretName()}}
	for _, next := range []profiles.Secret{second, third} {
		e := s.Epoch.WithNext(p.With(next).SecretName())
		for range 4 {
			followed, err := s.Into(e, p, next)
			if err != nil {
				t.Fatal(err)
			}
			if s = followed; e.Phase == bootstrap.PhaseAlone && e.Open() && next == third {
				s.Only = map[string][]byte{"a": nil, "b": nil}
			}
			e = e.Further()
		}
	}
	if len(s.Replaced) != 2 || s.Replaced[0].Next != nil || s.Replaced[1].Next != nil || s.Only != nil {
		t.Errorf("%+v", s)
	}
}

func TestDamagedSecretsAreRenamed(t *testing.T) {
	d := newDir(t)
	p, _ := secretProfile(t)
	if err := wholefile.Write(d.Path(secretsFile), []byte(`{"sum":"0123456789abcdef","epoch":{}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := SecretsOf(d.path, p); !errors.Is(err, wholefile.ErrDamaged) {
		t.Fatal(err)
	}
	if err := d.RenameDamagedSecrets(); err != nil {
		t.Fatal(err)
	}
	if s, err := SecretsOf(d.path, p); err != nil || s.Epoch.Secret != p.SecretName() {
		t.Errorf("%+v, %v", s, err)
	}
}
