package recovery

import (
	"context"
	"errors"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/halfway"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

func newHalfway(t *testing.T, boards, voters, keys, keySize int, change ...func(*fleet.Profile)) *halfway.Halfway {
	r := rollout.New(t, boards, func(p *fleet.Profile) {
		p.Voters = voters
		for _, f := range change {
			f(p)
		}
	})
	h := &halfway.Halfway{Rig: r, Caller: r.Standbys[0], Client: r.LocalClient(r.Leader),
		Keys: keys, KeySize: keySize}
	r.AwaitWrites(h.Client)
	h.Fill()
	return h
}

// TestRestore_Interrupted resumes after each loss, when clients have written and the history is compacted.
func TestRestore_Interrupted(t *testing.T) {
	testtier.Long(t)
	h := newHalfway(t, 2, 1, 3000, 500)
	h.Must(h.Caller, "agent", "snapshot", "save", ownersFile)
	first, last := h.Key(0), h.Key(h.Keys-1)
	for name, lose := range h.Losses() {
		t.Log(name)
		h.Expect(h.Leader, 0, nil, "delete", "--yes", "--compact", "k")
		id := h.Interrupt(lose, "restore", "--yes", ownersFile)
		h.Do(clientv3.OpPut(first, "client"), clientv3.OpPut(last, "client"), clientv3.OpPut("k-new", "client"))
		h.Expect(h.Leader, 0, nil, "delete", "--yes", "--compact", "nothing")
		h.Expect(h.Leader, 5, []string{"was started on " + h.Caller.Hostname}, "restore", "--yes", "--resume", id)
		h.Await("it has a cluster", h.Boards(), outside.Settled(1, 1))
		h.Expect(h.Caller, 0, []string{"except 1 that a client changed first", "To undo it"}, "restore", "--yes",
			"--resume", id)
		for _, key := range []string{first, last, "k-new"} {
			h.MustHold(h.Leader, key, "client")
		}
		if n := h.Count(); n != h.Keys+1 {
			t.Errorf("%s: there are %d keys", name, n)
		}
		h.AwaitNoWarning()
		h.Eventually("the board has given the file up", func(context.Context) error {
			if list := h.Must(h.Caller, "agent", "snapshot", "list", "-o", "json"); strings.Contains(list, "a file") {
				return errors.New(list)
			}
			return nil
		})
	}
	if left := h.Must(h.Caller, "ls", "/var/lib/muster/orders"); left != "" {
		t.Errorf("files are left: %s", left)
	}
}

// TestRestore_InterruptedAndNotResumed ends the warning in each of the other ways, in a fleet with two standbys.
func TestRestore_InterruptedAndNotResumed(t *testing.T) {
	testtier.Extended(t)
	h := newHalfway(t, 5, 3, 3000, 500)
	name, _, _ := strings.Cut(h.Must(h.Caller, "agent", "snapshot", "save"), ":")
	kill := h.Losses()["SIGKILL"]
	deleted := h.Expect(h.Leader, 0, nil, "delete", "--yes", "k")
	history := strings.Fields(deleted[strings.Index(deleted, "restore --missing"):])

	id := h.Interrupt(kill, append(history, "--yes")...)
	h.Expect(h.Standbys[1], 1, []string{id}, "doctor")
	if status := h.Must(h.Standbys[1], "agent", "status"); strings.Contains(status, "All is well") {
		t.Error(status)
	}
	_, undo, _ := strings.Cut(h.Expect(h.Caller, 0, nil, "restore", "--resume", id, "--check"), "To undo it: agent ")
	h.Expect(h.Caller, 0, []string{"removed"}, append(strings.Fields(undo), "--yes")...)
	h.AwaitNoWarning()

	id = h.Interrupt(kill, "restore", name, "--yes")
	h.Expect(h.Standbys[1], 0, []string{"Dismissed"}, "salvage", "--dismiss", id)
	h.AwaitNoWarning()

	h.Interrupt(kill, "restore", name, "--yes")
	h.Expect(h.Caller, 0, nil, "restore", name, "--yes")
	h.AwaitNoWarning()

	// A closed pipe loses only the output.
	h.Expect(h.Leader, 0, nil, "delete", "--yes", "k")
	for _, step := range []struct {
		operation string
		keys      int
	}{{"restore " + name, h.Keys}, {"delete k", 0}} {
		h.Must(h.Caller, "sh", "-c", "agent "+step.operation+" --yes | true")
		if n := h.Count(); n != step.keys {
			t.Errorf("%s into a closed pipe: there are %d keys", step.operation, n)
		}
	}
}

// TestDelete_Interrupted resumes after each loss, and spares what clients have written since.
func TestDelete_Interrupted(t *testing.T) {
	testtier.Long(t)
	h := newHalfway(t, 2, 1, 256, 64<<10) // a deletion lists 64 such keys at a time, which is its slow part
	last := h.Key(h.Keys - 1)
	for name, lose := range h.Losses() {
		t.Log(name)
		id := h.Interrupt(lose, "delete", "--yes", "--compact", "k")
		h.Do(clientv3.OpPut("k-new", "client"), clientv3.OpPut(last, "client"))
		h.Expect(h.Caller, 0, []string{`prefix "k"`, "Compacted etcd's history"}, "delete", "--yes", "--resume", id)
		if h.MustHold(h.Leader, last, "client"); h.Count() != 2 {
			t.Errorf("%s: %d keys are left", name, h.Count())
		}
		h.AwaitNoWarning()
		h.Do(clientv3.OpDelete("k-new"))
		h.Fill()
	}
	id := h.Interrupt(h.Losses()["SIGKILL"], "delete", "--yes", "k")
	_, undo, _ := strings.Cut(h.Expect(h.Caller, 0, nil, "delete", "--yes", "--resume", id), "before the next compaction: agent ")
	if h.Expect(h.Leader, 0, nil, append(strings.Fields(undo), "--yes")...); h.Count() != h.Keys {
		t.Errorf("the undo has brought back %d keys", h.Count())
	}
}
