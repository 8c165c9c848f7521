package placing

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/hardware"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/profiles"
)

// fleetBoard is a board that has run in a fleet, with a profile that switches TLS off.
type fleetBoard struct {
	config, state, text string
	profile             *profiles.Profile
	dir                 *statedir.Dir
	record              statedir.Record
}

func newFleetBoard(t *testing.T) *fleetBoard {
	t.Helper()
	_, secret := profileText(t, "lab")
	b := &fleetBoard{config: t.TempDir(), state: t.TempDir(),
		text: "cluster: lab\nsecret: " + secret + "\netcd:\n  tls: false\n"}
	var err error
	if b.profile, err = profiles.Parse("p", []byte(b.text)); err != nil {
		t.Fatal(err)
	}
	if b.dir, err = statedir.Open(b.state); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.dir.Close() })
	next, _, err := b.dir.Board(hardware.Labelled("one"))
	next.Fleet = new(b.profile.Fleet())
	if err := errors.Join(err, b.dir.Keep(&b.record, next), b.dir.KeepProfile(b.profile)); err != nil {
		t.Fatal(err)
	}
	return b
}

func (b *fleetBoard) install(t *testing.T, text string) {
	t.Helper()
	if err := os.WriteFile(ProfilePath(b.config), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Without epoch.json, the secret in force is still the one that the board last ran with.
func TestLostEpochBringsNoSecretBack(t *testing.T) {
	b := newFleetBoard(t)
	fresh := func() *profiles.Profile {
		secret, err := profiles.NewSecret(nil)
		if err != nil {
			t.Fatal(err)
		}
		return b.profile.With(secret)
	}
	between, present := fresh(), fresh()
	if err := b.dir.KeepProfile(present); err != nil {
		t.Fatal(err)
	}
	for name, installed := range map[string]*profiles.Profile{"first": b.profile, "second": between, "present": present} {
		b.install(t, string(installed.Portable()))
		e, err := InEffect(ProfilePath(b.config), b.state)
		if err != nil {
			t.Fatalf("with the %s secret: %v", name, err)
		}
		if p, err := statedir.InForce(b.state, e.Profile); err != nil || p.Secret != present.Secret {
			t.Errorf("with the %s secret, the present one is not in force: %v", name, err)
		}
	}
	if foreign(b.state, fresh()) == nil {
		t.Error("another fleet's profile is accepted")
	}
}

func TestBoardInAFleetFallsBackToItsLastProfile(t *testing.T) {
	b := newFleetBoard(t)
	secret := b.profile.Secret.Reveal()
	fallsBack := func(name, says string) {
		e, err := InEffect(ProfilePath(b.config), b.state)
		if err != nil || !e.Remembered || !e.Profile.Equal(b.profile) || !strings.Contains(e.Warning, says) ||
			strings.Contains(e.Warning, secret[5:25]) {
			t.Errorf("%s: %+v, %v", name, e, err)
		}
	}
	fallsBack("missing", "is missing")
	other, _ := profileText(t, "lab")
	for name, c := range map[string]struct{ text, says string }{
		"syntax":             {b.text + "voters: [\n", "is not valid YAML"},
		"bad value":          {b.text + "voters: 4\n", "profile.yaml:5: voters"},
		"empty":              {"", "is empty"},
		"zeros":              {strings.Repeat("\x00", 300), "cannot be used"},
		"curly quotes":       {b.text + "founding: “never”\n", "profile.yaml:5: contains the curly quote"},
		"no-break spaces":    {strings.Replace(b.text, "  tls", "\u00a0\u00a0\u00a0tls", 1), "profile.yaml:4: contains the invisible"},
		"cut off":            {b.text[:50], "secret"},
		"secret_file gone":   {"cluster: lab\nsecret_file: gone\n", "secret_file"},
		"misspelt key":       {strings.Replace(b.text, "tls", "tsl", 1), `did you mean "etcd.tls"?`},
		"misspelt section":   {strings.Replace(b.text, "etcd", "ectd", 1), `did you mean "etcd"?`},
		"unknown and bad":    {b.text + "future_key: 1\nvoters: 4\n", "cannot be used"},
		"another fleet's":    {string(other), "has a different secret"},
		"the secret as keys": {secret + ": 1\n", "cannot be used"},
	} {
		b.install(t, c.text)
		fallsBack(name, c.says)
	}
	if err := errors.Join(os.Remove(ProfilePath(b.config)), os.Mkdir(ProfilePath(b.config), 0o700)); err != nil {
		t.Fatal(err)
	}
	fallsBack("unreadable", "not a regular file")
	if info, err := os.Stat(filepath.Join(b.state, "profile.json")); err != nil || info.Mode() != 0o600 {
		t.Errorf("the remembered profile: %v, %v", info, err)
	}
}

// The first release installed the owner's file byte for byte. Later ones converted it to UTF-8, and changed curly quotes
// only if the profile was invalid with them.
func TestProfilesThatReleasesInstalledStillLoad(t *testing.T) {
	b := newFleetBoard(t)
	if err := b.dir.ForgetProfile(); err != nil {
		t.Fatal(err)
	}
	for text, backupTo := range map[string]string{
		"\ufeff" + strings.ReplaceAll(b.text, "\n", "\r\n"):                 "",
		strings.ReplaceAll(b.text, "\n", "\r"):                              "",
		"#```yaml\n# K\ufffdche\n" + b.text + "#---\n#```\n":                "",
		b.text + "rollout: {checks: ['http://localhost/?name=“a”']}\n":      "",
		b.text + "backup:\n  to: /mnt/“my”\u00a0stick\u00a0\n":              "/mnt/“my”\u00a0stick\u00a0",
		b.text + "backup:\n  to: \"/mnt/Kim’s\n    #1\" # “the blue one”\n": "/mnt/Kim’s #1",
	} {
		b.install(t, text)
		for _, state := range []string{b.state, t.TempDir()} {
			e, err := InEffect(ProfilePath(b.config), state)
			if err != nil || e.Problem.ID != "" || e.Profile.Etcd.TLS || e.Profile.Backup.To != backupTo {
				t.Fatalf("%q: %+v, %v", text, e, err)
			}
			if _, _, err := profiles.ParseKnown("the remembered profile", e.Profile.Portable()); err != nil {
				t.Errorf("%q: %v", text, err)
			}
			if _, err := b.profile.WithFleetSettings(e.Profile.Settings()); err != nil {
				t.Errorf("%q in a settings revision: %v", text, err)
			}
		}
	}
}

// The first start after an upgrade has nothing remembered.
func TestBoardInAFleetIgnoresUnknownKeys(t *testing.T) {
	b := newFleetBoard(t)
	if err := b.dir.ForgetProfile(); err != nil {
		t.Fatal(err)
	}
	b.install(t, b.text+"  future_key: 1\nvoters: 5\nfuture_section:\n  a: [1, 2]\n")
	e, err := InEffect(ProfilePath(b.config), b.state)
	if err != nil || e.Remembered || e.Profile.Voters != 5 || e.Profile.Etcd.TLS ||
		!strings.Contains(e.Warning, "etcd.future_key (line 5), future_section (line 7)") {
		t.Errorf("%+v, %v", e, err)
	}
	if err := Renew(b.config, b.state); err != nil {
		t.Errorf("the secret in it cannot be renewed: %v", err)
	}
	var problems profiles.Problems
	if _, err := InEffect(ProfilePath(b.config), t.TempDir()); !errors.As(err, &problems) {
		t.Errorf("a board outside a fleet: %v", err)
	}
	b.install(t, "voters: 4\n")
	if _, err := InEffect(ProfilePath(b.config), b.state); !errors.As(err, &problems) {
		t.Errorf("a bad profile, and none remembered: %v", err)
	}
}

func TestBoardThatLeftForgetsItsProfile(t *testing.T) {
	for name, leave := range map[string]func(*fleetBoard) error{
		"leave": func(b *fleetBoard) error {
			next := b.record
			next.Intent.Do = bootstrap.IntentLeft
			return b.dir.Keep(&b.record, next)
		},
		"eject": func(b *fleetBoard) error {
			return errors.Join(os.Mkdir(b.dir.Path("etcd"), 0o700), b.dir.Eject(&b.record, t.TempDir(), "data", nil))
		},
	} {
		b := newFleetBoard(t)
		if err := leave(b); err != nil {
			t.Fatal(err)
		}
		if _, err := statedir.LastProfile(b.state); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s: the copy of the secret stays: %v", name, err)
		}
		// As after a power cut before the copy was removed.
		if err := b.dir.KeepProfile(b.profile); err != nil {
			t.Fatal(err)
		}
		if e, err := InEffect(ProfilePath(b.config), b.state); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s: %+v, %v", name, e, err)
		}
	}
}
