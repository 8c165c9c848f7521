package main

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/cmd/agent/internal/exit"
)

// TestDelete runs the command against a real board. Each step starts from what the one before has left.
func TestDelete(t *testing.T) {
	b := startHintBoard(t)
	for _, key := range []string{"logs/1", "logs/2", "logs0"} {
		if _, err := b.etcd.Put(t.Context(), key, "v"); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.runCommand(t, []string{"delete", "logs/"}); err != nil { // answers no
		t.Fatal(err)
	}
	const undo = "restore --missing --prefix logs/ --revision 6"
	for _, step := range []struct {
		line string
		code int
		says string
		keys int64
	}{
		{"delete --yes", exit.BadUsage, "--all", 4},
		{"delete --yes ", exit.BadUsage, "non-empty", 4},
		{"delete --yes --all logs/", exit.BadUsage, "either", 4},
		{"delete --yes --resume delete-x logs/", exit.BadUsage, "cannot change which keys", 4},
		{"delete --yes --resume=", exit.BadUsage, "is empty", 4},
		{"delete --yes --resume delete-x", exit.Refused, "no unfinished delete operation", 4},
		{"restore --yes --resume restore-x --missing", exit.BadUsage, "cannot change which keys", 4},
		{"restore --yes --resume restore-x", exit.Refused, "no unfinished restore operation", 4},
		{"salvage --dismiss delete-x", exit.Refused, "no interrupted operation", 4},
		{"delete logs/", exit.BadUsage, "--yes", 4},
		{"delete --yes --timeout 1ns logs/", exit.Timeout, "nothing was changed", 4},
		{"delete --check --compact logs/", exit.Done, `Found 2 keys with the prefix "logs/"`, 4},
		{"delete --yes logs/*", exit.Done, "without wildcards", 4},
		{"access on", exit.Done, "cannot read or write any key: web\n", 4},
		{"delete --yes logs/", exit.Done, undo, 2},
		{undo + " --yes", exit.Done, "2 deleted keys restored", 4},
		{"delete --yes -o json logs/", exit.Done, `"deleted": 2`, 2},
		{"delete --yes --compact logs/", exit.Done, "Compacted etcd's history", 2},
		{"delete --yes --all", exit.Done, "Deleted 2 keys in the whole cluster", 0},
	} {
		a := newTestApp(t)
		a.Environ, a.Now = b.environ, time.Now
		code, out, errs := a.Do(t, strings.Split(step.line, " ")...)
		left, err := b.etcd.Get(t.Context(), "", clientv3.WithPrefix())
		if err != nil {
			t.Fatal(err)
		}
		if code != step.code || !strings.Contains(out+errs, step.says) || left.Count != step.keys ||
			strings.Contains(step.line, "json") && !json.Valid([]byte(out)) {
			t.Fatalf("%s: exit %d, and %d keys are left:\n%s%s", step.line, code, left.Count, out, errs)
		}
	}
}

// TestDelete_CompactCanBeUndone follows the printed command, which has no history left to read.
func TestDelete_CompactCanBeUndone(t *testing.T) {
	b := startHintBoard(t)
	if _, err := b.etcd.Put(t.Context(), "logs/1", "v"); err != nil {
		t.Fatal(err)
	}
	do := func(line string) string {
		a := newTestApp(t)
		a.Environ, a.Now = b.environ, time.Now
		code, out, errs := a.Do(t, strings.Fields(line)...)
		if code != exit.Done {
			t.Fatalf("%s: exit %d\n%s%s", line, code, out, errs)
		}
		return out + errs
	}
	said := do("delete --yes --compact logs/")
	_, undo, found := strings.Cut(said, "To undo the deletion: agent ")
	if !found {
		t.Fatalf("there is no way back:\n%s", said)
	}
	undo, _, _ = strings.Cut(undo, "\n")
	if said := do(undo + " --yes"); !strings.Contains(said, "1 deleted key restored") {
		t.Error(said)
	}
}
