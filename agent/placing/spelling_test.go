package placing

import (
	"os"
	"path/filepath"
	"testing"

	"muster/profiles"
)

func TestAnotherSpellingChangesNothing(t *testing.T) {
	secret, err := profiles.NewSecret(nil)
	if err != nil {
		t.Fatal(err)
	}
	head := "cluster: lab\nsecret: " + secret.Reveal() + "\n"
	typed := head + "boards: '4' # all\nbackup: {every: 1d}\ndiscovery:\n  seeds: a, b\n---\n"
	config, state, root := t.TempDir(), t.TempDir(), t.TempDir()
	write := func(path, text string) string {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	installed := func() (text, id string) {
		raw, _ := os.ReadFile(ProfilePath(config))
		p, err := profiles.Load(ProfilePath(config))
		if err != nil {
			t.Fatal(err)
		}
		return string(raw), ProfileID(p)
	}

	write(BootPaths(root)[0], typed)
	b, err := FromBoot(config, state, root)
	text, first := installed()
	if err != nil || !b.Changed || b.Left != nil || text != typed {
		t.Fatalf("from the boot partition: %+v, %v:\n%s", b, err, text)
	}
	changed, err := FromFile(config, state, write(ProfilePath(config), typed))
	if text, _ := installed(); err != nil || changed || text != typed {
		t.Errorf("the installed file itself: changed %v, %v:\n%s", changed, err, text)
	}
	file := filepath.Join(root, "lab.yaml")
	changed, err = FromFile(config, state,
		write(file, head+"discovery: {seeds: [B, 'a:7946']}\nboards: 4\nbackup: {every: 1440m}\n"))
	if _, id := installed(); err != nil || changed || id != first {
		t.Errorf("another spelling: changed %v, %v, ID %s after %s", changed, err, id, first)
	}
	changed, err = FromFile(config, state, write(file, head+"boards: 5\n"))
	if _, id := installed(); err != nil || !changed || id == first {
		t.Errorf("other settings: changed %v, %v", changed, err)
	}
}
