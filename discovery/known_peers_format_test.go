package discovery

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

func TestKnownPeersOfAnotherVersion(t *testing.T) {
	rewrite := func(text string) string {
		path := filepath.Join(t.TempDir(), "peers.json")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		k := openKnown(path, os.WriteFile, zerolog.Nop())
		k.update([]Peer{living(1, "10.0.0.9:7946")})
		k.write()
		return mustRead(t, path)
	}
	got := rewrite(`{"version":1,"later":1,"peers":[{"board":"` + boardID(1) + `","address":"10.0.0.1:7946","rack":4}]}`)
	for _, want := range []string{`"format":2,"version":1`, `"later":1`, `"address":"10.0.0.9:7946","rack":4`} {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %s", got, want)
		}
	}
	if newer := `{"format":3,"peers":{}}`; rewrite(newer) != newer {
		t.Error("a newer file was replaced")
	}
}
