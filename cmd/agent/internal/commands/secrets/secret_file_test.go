package secrets

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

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
