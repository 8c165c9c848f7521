package placing

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/statedir"
	"muster/profiles"
)

// writeProfile makes a profile file and returns its path.
func writeProfile(t *testing.T, o profiles.NewOptions, edits ...string) string {
	t.Helper()
	o.Rand = rand.Reader
	b, err := profiles.New(o)
	if err != nil {
		t.Fatal(err)
	}
	text := strings.NewReplacer(edits...).Replace(string(b))
	path := filepath.Join(t.TempDir(), "lab.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// belongTo makes the board with that state directory one of a fleet.
func belongTo(t *testing.T, stateDir string, fleet profiles.Fleet) {
	t.Helper()
	d, err := statedir.Open(stateDir)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if err := d.Keep(&statedir.Record{}, statedir.Record{ID: "a", Fleet: &fleet,
		Life: "a1"}); err != nil {
		t.Fatal(err)
	}
}

// TestInstead brings another secret to a board of a fleet. The former profile is the same fleet's from then on, and one
// of another cluster is refused as ever.
func TestInstead(t *testing.T) {
	config, state := filepath.Join(t.TempDir(), "etc"), filepath.Join(t.TempDir(), "state")
	lab := profiles.NewOptions{Cluster: "lab", Boards: 4, Voters: 3}
	former, next := writeProfile(t, lab), writeProfile(t, lab)
	read := func(file string) *profiles.Profile {
		t.Helper()
		p, err := profiles.Load(file)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	belongTo(t, state, read(former).Fleet())
	var foreign *ForeignFleetError
	if _, err := FromFile(config, state, next); !errors.As(err, &foreign) {
		t.Fatalf("without being asked to: %v", err)
	}
	if _, err := Instead(config, state, writeProfile(t, profiles.NewOptions{Cluster: "home", Boards: 4,
		Voters: 3})); !errors.As(err, &foreign) {
		t.Errorf("another cluster's: %v", err)
	}
	if changed, err := Instead(config, state, next); err != nil || !changed {
		t.Fatalf("changed %v, %v", changed, err)
	}
	for name, file := range map[string]string{"the former profile": former, "the present one": next} {
		p, err := statedir.InForce(state, read(file))
		if err != nil || p.Secret != read(next).Secret {
			t.Errorf("%s does not lead to the present secret: %v", name, err)
		}
		if _, err := FromFile(config, state, file); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if got := read(ProfilePath(config)).Secret; got != read(next).Secret {
		t.Error("the profile in place has the former secret")
	}
}

// The secret and the profile are two files, and only the first can be written.
func TestInsteadThatFailsHalfwayCanBeRepeated(t *testing.T) {
	config, state := filepath.Join(t.TempDir(), "etc"), filepath.Join(t.TempDir(), "state")
	lab := profiles.NewOptions{Cluster: "lab", Boards: 4, Voters: 3}
	former, next := writeProfile(t, lab), writeProfile(t, lab)
	p, err := profiles.Load(former)
	if err != nil {
		t.Fatal(err)
	}
	belongTo(t, state, p.Fleet())
	obstacle := ProfilePath(config) + ".tmp"
	_, err = FromFile(config, state, former)
	if err = errors.Join(err, os.MkdirAll(filepath.Join(obstacle, "in the way"), 0o700)); err != nil {
		t.Fatal(err)
	}
	if _, err := Instead(config, state, next); err == nil || !strings.Contains(err.Error(), "same command again") {
		t.Errorf("the error is %v", err)
	}
	if _, err := InEffect(ProfilePath(config), state); err != nil {
		t.Errorf("the agent could not start now: %v", err)
	}
	if err := os.RemoveAll(obstacle); err != nil {
		t.Fatal(err)
	}
	if changed, err := Instead(config, state, next); err != nil || !changed {
		t.Errorf("the second attempt: changed %v, %v", changed, err)
	}
}

func TestFromFile(t *testing.T) {
	config, state := filepath.Join(t.TempDir(), "etc"), filepath.Join(t.TempDir(), "state")
	lab := writeProfile(t, profiles.NewOptions{Cluster: "lab", Boards: 4, Voters: 3})

	changed, err := FromFile(config, state, lab)
	if err != nil || !changed {
		t.Fatalf("first: %v, %v", changed, err)
	}
	if info, err := os.Stat(ProfilePath(config)); err != nil || info.Mode().Perm()&0o007 != 0 {
		t.Errorf("placed as %v, %v; a secret is not for everybody", info, err)
	}
	if changed, err = FromFile(config, state, lab); err != nil || changed {
		t.Errorf("the same again: changed %v, %v", changed, err)
	}

	// Before it belongs to a fleet a board may be given to another one.
	other := writeProfile(t, profiles.NewOptions{Cluster: "other", Boards: 3, Voters: 3})
	if changed, err = FromFile(config, state, other); err != nil || !changed {
		t.Errorf("another fleet before founding: %v, %v", changed, err)
	}

	p, err := profiles.Load(lab)
	if err != nil {
		t.Fatal(err)
	}
	belongTo(t, state, p.Fleet())
	before, err := os.ReadFile(ProfilePath(config))
	if err != nil {
		t.Fatal(err)
	}
	for name, file := range map[string]string{
		`cluster "other"`:                     other,
		`cluster "lab", but has a different `: writeProfile(t, profiles.NewOptions{Cluster: "lab", Boards: 4, Voters: 3}),
	} {
		var foreign *ForeignFleetError
		if _, err = FromFile(config, state, file); !errors.As(err, &foreign) ||
			!strings.Contains(err.Error(), `"lab"`) || !strings.Contains(err.Error(), name) {
			t.Errorf("got %v, want a refusal that names lab and %s", err, name)
		}
	}
	if after, err := os.ReadFile(ProfilePath(config)); err != nil || string(after) != string(before) {
		t.Error("a refused profile was put in place")
	}
	if changed, err = FromFile(config, state, lab); err != nil || !changed {
		t.Errorf("its own fleet: %v, %v", changed, err)
	}
}

func TestFromFileBadTouchesNothing(t *testing.T) {
	config := filepath.Join(t.TempDir(), "etc")
	bad := writeProfile(t, profiles.NewOptions{Cluster: "lab"}, "#mdns:", "mbns:")
	var problems profiles.Problems
	if _, err := FromFile(config, t.TempDir(), bad); !errors.As(err, &problems) {
		t.Errorf("got %v, want the problems of the profile", err)
	}
	if _, err := os.Stat(config); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the config directory was touched: %v", err)
	}
}

func TestFromFileTakesARelativeSecretAlong(t *testing.T) {
	config := filepath.Join(t.TempDir(), "etc")
	file := writeProfile(t, profiles.NewOptions{Cluster: "lab"})
	p, err := profiles.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Dir(file)
	if err := errors.Join(os.WriteFile(filepath.Join(dir, "secret"), []byte(p.Secret.Reveal()+"\n"), 0o600),
		os.WriteFile(file, []byte("cluster: lab\nsecret_file: secret\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := FromFile(config, t.TempDir(), file); err != nil {
		t.Fatal(err)
	}
	placed, err := profiles.Load(ProfilePath(config))
	if err != nil || placed.Fleet() != p.Fleet() {
		t.Errorf("the placed profile: %v, %v", placed, err)
	}
}

// TestRenew: after a change of the secret the former one leaves the profile in place, and the owner's text stays.
func TestRenew(t *testing.T) {
	dir := t.TempDir()
	config, state := filepath.Join(dir, "etc"), filepath.Join(dir, "state")
	if err := Renew(config, state); err != nil {
		t.Errorf("without a profile: %v", err)
	}
	file := writeProfile(t, profiles.NewOptions{Cluster: "lab"})
	if _, err := FromFile(config, state, file); err != nil {
		t.Fatal(err)
	}
	p, err := profiles.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	next, err := profiles.NewSecret(nil)
	if err != nil {
		t.Fatal(err)
	}
	d, err := statedir.Open(state)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	s, err := statedir.SecretsOf(state, p)
	if err != nil {
		t.Fatal(err)
	}
	before, err := os.ReadFile(ProfilePath(config))
	if err != nil {
		t.Fatal(err)
	}
	e := s.Epoch.WithNext(p.With(next).SecretName())
	for _, want := range []string{p.Secret.Reveal(), p.Secret.Reveal(), p.Secret.Reveal(), next.Reveal()} {
		followed, err := s.Into(e, p, next)
		if err == nil {
			err = d.KeepSecrets(&s, followed)
		}
		if err := errors.Join(err, Renew(config, state)); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(ProfilePath(config))
		if err != nil || string(text) != strings.Replace(string(before), p.Secret.Reveal(), want, 1) {
			t.Errorf("in epoch %v the profile is %q, %v", e, text, err)
		}
		e = e.Further()
	}
	// The owner's file still has the first secret, and is of this fleet all the same.
	if changed, err := FromFile(config, state, file); err != nil || changed {
		t.Errorf("the first profile again: changed %v, %v", changed, err)
	}
}
