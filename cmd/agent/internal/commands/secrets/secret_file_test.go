package secrets

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/cmd/agent/internal/clitest"
	"muster/profiles"
)

func TestNewProfileKeepsTheOwnersText(t *testing.T) {
	old, _ := profiles.NewSecret(nil)
	next, _ := profiles.NewSecret(nil)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "secret"), []byte(old.Reveal()), 0o600); err != nil {
		t.Fatal(err)
	}
	for text, kept := range map[string]string{
		"cluster: lab # mine\r\nsecret: '" + old.Reveal() + "'\r\n":                          "# mine",
		secretHeading("01234567", "rotate") + "cluster: lab # mine\nsecret: " + old.Reveal(): "# mine",
		"cluster: lab\nboards: 7\nsecret_file: " + filepath.Join(dir, "secret"):              "boards: 7",
	} {
		p, err := profiles.Parse("", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		made := withSecret([]byte(text), p, next)
		got, err := profiles.Parse("", made)
		if err != nil || !got.Equal(p.With(next)) || !strings.Contains(string(made), kept) ||
			strings.Contains(string(made), "replaces") {
			t.Errorf("%v:\n%s", err, made)
		}
	}
}

// In "rotate --finish", the name of the former secret in the file's heading comes from the board that answers.
func TestABoardCannotAddKeysThroughTheHeading(t *testing.T) {
	const keys = "owner_keys: [RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO3]"
	next, _ := profiles.NewSecret(nil)
	for _, lineBreak := range []string{"\n", "\r", "\u0085", "\u2028"} {
		heading := secretHeading("01234567"+lineBreak+keys+lineBreak+"#", "rotate")
		got, err := profiles.Parse("", []byte(heading+"cluster: lab\nsecret: "+next.Reveal()))
		if err != nil {
			t.Fatalf("%q: %v", lineBreak, err)
		}
		if len(got.OwnerKeys) > 0 {
			t.Errorf("%q: the profile has the signing keys %v", lineBreak, got.OwnerKeys)
		}
	}
}

func TestNewProfileOfALaterBoardCanCreateACluster(t *testing.T) {
	first, err := profiles.Load(clitest.WriteProfile(t, "lab"))
	if err != nil {
		t.Fatal(err)
	}
	a := newTestApp(t)
	a.Global.ConfigDir, a.Global.StateDir = t.TempDir(), t.TempDir()
	a.Global.RunDir = a.RunDir
	clitest.MustWrite(t, filepath.Join(a.Global.ConfigDir, "profile.yaml"), first.JoinOnly().Portable())
	next, _ := profiles.NewSecret(nil)
	text, err := groupOf(a).profileWith(t.Context(), next)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := profiles.Parse("", text); err != nil || !got.Equal(first.With(next)) {
		t.Errorf("got %+v, %v", got, err)
	}
}
