package snapshots

import (
	"path/filepath"
	"testing"

	"muster/agent/control"
	"muster/agent/postgresql/decision"
)

// The seal is the same before and after in all cases, as it is just after Patroni has chosen another replica.
func TestRestore_BreaksPostgreSQLsSeal(t *testing.T) {
	for name, c := range map[string]struct{ changed, seal, want string }{
		"the synchronous replica": {decision.SyncKey, "7 1", decision.BrokenSeal},
		"a password":              {"/cards/postgresql/superuser", "7 1", decision.BrokenSeal},
		"another application":     {"app/key", "7 1", "7 1"},
		"only the seal":           {decision.SealKey, "7 1", "later"},
		"the owner's own Patroni": {decision.SyncKey, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			to, client := cluster(t)
			store := NewStore(filepath.Join(t.TempDir(), "snapshots"))
			put := func(key, value string) {
				if _, err := client.Put(t.Context(), key, value); err != nil {
					t.Fatal(err)
				}
			}
			put("other", "")
			if c.seal != "" {
				put(decision.SealKey, c.seal)
			}
			taken, err := store.Take(t.Context(), to)
			if err != nil {
				t.Fatal(err)
			}
			put(c.changed, "later")
			if _, err := store.Restore(t.Context(), to, RestoreJob{Request: control.Restoring{From: taken.Name}}); err != nil {
				t.Fatal(err)
			}
			seal, err := client.Get(t.Context(), decision.SealKey)
			if err != nil {
				t.Fatal(err)
			}
			got := ""
			for _, kv := range seal.Kvs {
				got = string(kv.Value)
			}
			if got != c.want {
				t.Errorf("the seal is %q, want %q", got, c.want)
			}
		})
	}
}
