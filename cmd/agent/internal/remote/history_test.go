package remote

import (
	"slices"
	"strings"
	"testing"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/profiles"
)

// Two commands run side by side, and one of them hears an outdated board. A third one runs under sudo.
func TestHistoryOnlyGrows(t *testing.T) {
	secret, _ := profiles.NewSecret(nil)
	open := func(c Config) *Fleet {
		c.Profile = &profiles.Profile{Cluster: "lab", Secret: secret}
		f, err := Open(c)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	directory := func(generation uint64, revoked bool, clusters ...string) control.Directory {
		entry := applications.Entry{Serial: "4" + strings.Repeat("1", 35), Name: "web", Revoked: revoked}
		var m snapshots.Manifest
		m.Generation, m.Clusters, m.Certificates = generation, clusters, applications.Register{entry}
		return control.Directory{Manifest: m.Encode()}
	}
	cache := t.TempDir()
	watch, revoke := open(Config{CacheDir: cache}), open(Config{CacheDir: cache})
	watch.rememberHistory(directory(0, false, "a", "b")) // 0.5.0 does not report the generation
	if got := watch.History().Generation; got != 2 {
		t.Errorf("generation %d after two clusters", got)
	}
	revoke.rememberHistory(directory(5, true, "c"))
	watch.rememberHistory(directory(1, false, "a"))

	h := open(Config{CacheDir: t.TempDir(), CallerCacheDir: cache}).History()
	if h.Generation != 5 || h.Certificates.Refused() != 1 || !slices.Equal(h.Sources, []string{"a", "b", "c"}) {
		t.Errorf("history: %+v", h)
	}
}
