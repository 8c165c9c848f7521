package backup

import (
	"fmt"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/internal/settings"
	"muster/profiles"
)

func TestRestoredSettings(t *testing.T) {
	base, err := profiles.Parse("p.yaml",
		[]byte("cluster: lab\nsecret: mst1-AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh_yG0Rk\n"))
	if err != nil {
		t.Fatal(err)
	}
	const (
		stick = "backup.to: \"/mnt/backup\"\n"
		ping  = "alert.ping: \"https://example.com/token\"\n"
		small = "etcd.quota: 64MiB\n"
	)
	for name, c := range map[string]struct {
		now, saved    string
		change        func(*Config, *snapshots.ImportContext)
		size          int64
		changes, note string
	}{
		"nothing differs":                {},
		"an older profile":               {saved: ping + stick + small, changes: ping + stick + small},
		"copies and pings are not ended": {now: ping + stick},
		"the data needs a larger quota":  {saved: stick + small, size: 60 << 20, changes: stick, note: "etcd.quota"},
		"keys that cannot be rolled out": {saved: "etcd.tls: false\nfounding: never\nhostname: x\n" + stick, changes: stick},
		"a key of a newer version":       {saved: "future: 1\n" + stick, changes: stick},
		"an invalid value":               {saved: "voters: 2\n" + stick, changes: stick, note: "voters"},
		"a snapshot of 0.5.0": {note: "older version", change: func(_ *Config, from *snapshots.ImportContext) {
			from.Manifest.Settings = snapshots.Settings{}
		}},
		"a fleet with the same name": {saved: stick, note: "not known", change: func(c *Config, _ *snapshots.ImportContext) {
			c.Origin.Secrets = []string{"other"}
		}},
		"the laptop saw the secret before a rotation": {saved: stick, changes: stick,
			change: func(c *Config, from *snapshots.ImportContext) {
				c.Origin.Secrets = []string{"next"}
				from.Laptop.Replaced = []string{"secret"}
			}},
		"the boards have outlived the snapshot": {saved: small, note: "newer", change: func(c *Config, _ *snapshots.ImportContext) {
			c.Origin.Clusters, c.Settings.Revision = []string{"old"}, 2
		}},
		"they were recovered from an older snapshot": {saved: small, changes: small,
			change: func(c *Config, _ *snapshots.ImportContext) {
				c.Origin.Clusters, c.Settings.Revision = []string{"old", "new"}, 1
			}},
	} {
		p, err := base.Overlaid(settings.Parse(c.now))
		if err != nil {
			t.Fatal(err)
		}
		cfg := Config{Profile: p, Origin: control.Origin{Fleet: "lab", Secrets: []string{"secret"}},
			Settings: snapshots.Settings{Values: p.Settings().Only(settings.Rolling)}}
		var from snapshots.ImportContext
		from.Manifest.Origin = control.Origin{Fleet: "lab", Clusters: []string{"old"}, Secrets: []string{"secret"}}
		from.Manifest.Settings = snapshots.Settings{Revision: 2,
			Values: settings.Parse(base.Settings().Only(settings.Rolling).String() + c.saved)}
		if c.change != nil {
			c.change(&cfg, &from)
		}
		got := cfg.restoredSettings(from, c.size)
		notes := strings.Join(got.Notes, "\n")
		if got.Changes.String() != c.changes || !strings.Contains(notes, c.note) || c.note == "" && notes != "" {
			t.Errorf("%s: changes %q, notes %q", name, got.Changes, notes)
		}
		if shown := fmt.Sprint(got.Shown(p)); strings.Contains(shown, "token") || len(got.Shown(p)) != len(got.Changes) {
			t.Errorf("%s: shown as %s", name, shown)
		}
	}
}
