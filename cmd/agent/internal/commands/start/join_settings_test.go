package start

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/rollout"
)

func TestJoinPutsAnUnchangedFileInForce(t *testing.T) {
	for _, tt := range []struct {
		name, edition, base string
		database            int64 // 0: no quorum answers
		keys, warning       string
	}{
		{name: "the same values", edition: "discovery.mdns: true"},
		{name: "other values", edition: "discovery.mdns: false", keys: "discovery.mdns", warning: "now overrides"},
		{name: "joined before", edition: "discovery.mdns: false", base: "discovery.mdns: (joined)"},
		{name: "it has no backup.to", edition: "backup.to: /mnt/stick", warning: "backup.to keeps the fleet's value"},
		{name: "it has no alert.ping", edition: "alert.ping: https://ping.example/token\ndiscovery.mdns: false",
			keys: "discovery.mdns", warning: "alert.ping keeps the fleet's value"},
		{name: "a larger quota", edition: "etcd.quota: 1GiB", keys: "etcd.quota"},
		{name: "the data fits", edition: "etcd.quota: 4GiB", database: 1 << 30, keys: "etcd.quota"},
		{name: "it does not", edition: "etcd.quota: 4GiB", database: 3 << 30,
			warning: "stays at the fleet's value of 4GiB"},
		{name: "its size is unknown", edition: "etcd.quota: 4GiB", warning: "stays at the fleet's value of 4GiB"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			a, path := newTestApp(t), clitest.WriteProfile(t, "lab")
			dir, err := statedir.Open(filepath.Join(a.RunDir, "state"))
			if err != nil {
				t.Fatal(err)
			}
			defer dir.Close()
			_, err = placing.FromFile(filepath.Join(a.RunDir, "etc"), dir.Path(), path)
			applied := rollout.Overlay{Edition: rollout.Edition{ID: "e", Number: 1, Text: tt.edition}, Base: tt.base}
			if err := errors.Join(err, dir.KeepRollout(rollout.Record{Applied: applied})); err != nil {
				t.Fatal(err)
			}
			s := agenttest.RunsWith(t, path)
			if s.Board.Role, s.Board.State = "standby", "join/standby"; tt.database > 0 {
				s.Members[0].DBSize = &tt.database
			} else {
				s.Members = nil
			}
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{s}})
			restarted := false
			a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
			a.Service.EnableStart = func(_ context.Context, restart bool) error { restarted = restart; return nil }
			// No agent takes the note here, so a join that has left one must not report success.
			timeout, want := "1m", exit.Done
			if tt.keys != "" {
				timeout, want = "300ms", exit.Timeout
			}
			code, _, errs := a.Do(t, "join", "--profile", path, "--timeout", timeout)
			note, _ := statedir.JoinOf(dir.Path())
			if code != want || strings.Join(note.Keys, " ") != tt.keys || restarted != (tt.keys != "") ||
				!strings.Contains(errs, tt.warning) || strings.Contains(errs, "token") {
				t.Errorf("exit %d, keys %q, restarted: %v\n%s", code, note.Keys, restarted, errs)
			}
		})
	}
}

// TestAdoptLeavesTheEditionInForce: a member that returns after an eject keeps the limits that its clients rely on.
func TestAdoptLeavesTheEditionInForce(t *testing.T) {
	a, path := newTestApp(t), clitest.WriteProfile(t, "lab")
	a.Global.ConfigDir, a.Global.StateDir, a.Global.RunDir = t.TempDir(), t.TempDir(), a.RunDir
	applied := rollout.Overlay{Edition: rollout.Edition{ID: "e", Number: 1, Text: "etcd.max_txn_ops: 4096"}}
	if err := statedir.KeepRolloutIn(a.Global.StateDir, rollout.Record{Applied: applied}); err != nil {
		t.Fatal(err)
	}
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	a.Service.EnableStart = func(context.Context, bool) error { return nil }
	o := adoptOptions{join: joinOptions{profile: path, noWait: true},
		ConfigDir: a.Global.ConfigDir}
	if err := groupOf(a).startAdopted(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	if note, err := statedir.JoinOf(a.Global.StateDir); err != nil || len(note.Keys) > 0 {
		t.Errorf("the file overrides the edition in %q: %v", note.Keys, err)
	}
}
