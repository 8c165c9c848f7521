package recovery

import (
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestDelete_InterruptedAndUndone stops the deletion of a wrong prefix and restores the keys. Resuming the deletion
// would then delete the keys that it had not reached.
func TestDelete_InterruptedAndUndone(t *testing.T) {
	testtier.Extended(t)
	h := newHalfway(t, 2, 1, 256, 64<<10)
	h.Do(clientv3.OpPut("other", "value"))
	snapshot, _, _ := strings.Cut(h.Must(h.Leader, "agent", "snapshot", "save"), ":")
	h.Do(clientv3.OpDelete("other"))
	mustBeOver := func(id string) {
		t.Helper()
		h.AwaitNoWarning()
		if h.Expect(h.Caller, 5, nil, "delete", "--yes", "--resume", id); h.Count() != h.Keys {
			t.Fatalf("%d keys are left", h.Count())
		}
	}

	id := h.Interrupt(h.Losses()["SIGKILL"], "delete", "--yes", "k")
	h.Must(h.Leader, "agent", "restore", "--yes", "--missing", "--prefix", "other", snapshot)
	h.Expect(h.Leader, 0, []string{"--resume " + id}, "status", "-o", "json")
	h.Must(h.Leader, "agent", "restore", "--yes", "--missing", snapshot)
	mustBeOver(id)

	t.Log("one key is restored first, and then the rest by the command that the deletion has printed")
	id = h.Interrupt(h.Losses()["SIGINT"], "delete", "--yes", "k")
	h.Must(h.Leader, "agent", "restore", "--yes", "--missing", "--prefix", "k00000", snapshot)
	h.Await("resuming is no longer advised", h.Boards(), outside.Reports("order/unfinished"), outside.SaysNothingOf("--resume"))
	h.Expect(h.Caller, 5, nil, "delete", "--yes", "--resume", id)
	_, undo, _ := strings.Cut(h.Caller.Log(), "To restore the deleted keys: ")
	undo, _, _ = strings.Cut(undo, "\n")
	h.Must(h.Leader, "sh", "-c", undo+" --yes")
	mustBeOver(id)
}

// TestRestore_InterruptedAndDeleted stops a mistaken restore and deletes its keys. Resuming the restore would then bring
// back keys that the operator does not want.
func TestRestore_InterruptedAndDeleted(t *testing.T) {
	testtier.Long(t)
	h := newHalfway(t, 2, 1, 3000, 500)
	h.Do(clientv3.OpPut("other", "value"))
	snapshot, _, _ := strings.Cut(h.Must(h.Caller, "agent", "snapshot", "save"), ":")
	h.Must(h.Leader, "agent", "delete", "--yes", "k")
	id := h.Interrupt(h.Losses()["SIGKILL"], "restore", "--yes", snapshot)

	h.Must(h.Caller, "agent", "delete", "--yes", "other")
	h.Expect(h.Caller, 0, nil, "restore", "--check", "--resume", id)

	h.Must(h.Caller, "agent", "delete", "--yes", "k000")
	h.Expect(h.Caller, 5, nil, "restore", "--yes", "--resume", id)
	h.Await("resuming is no longer advised", h.Boards(), outside.Reports("order/unfinished"), outside.SaysNothingOf("--resume"))

	h.Must(h.Leader, "agent", "delete", "--yes", "k")
	h.AwaitNoWarning()
	if h.Expect(h.Caller, 5, nil, "restore", "--yes", "--resume", id); h.Count() != 0 {
		t.Errorf("%d keys are back", h.Count())
	}
}
