package boards

import (
	"path"
	"testing"
)

func TestMemoryLimitIsSeenAndEnforced(t *testing.T) {
	b := New(t, 1).Board(1)
	b.LimitMemory(32 << 20)
	limit := b.memoryFile(hostMemoryController().limit)
	for kills := range 2 {
		if got := run(t, b, "cat", limit); got != "33554432" {
			t.Errorf("the board reads a limit of %q", got)
		}
		run(t, b, "grep", "-q", path.Base(path.Dir(limit)), "/proc/self/cgroup")
		if got := b.OOMKills(); got != kills {
			t.Errorf("%d kills, want %d", got, kills)
		}
		if _, _, code := b.Exec(t.Context(), "dd", "if=/dev/zero", "of=/dev/null", "bs=64M", "count=1"); code == 0 {
			t.Error("a buffer of 64 MiB fits into 32 MiB")
		}
		b.PowerCut()
		b.PowerOn()
	}
	if got := b.OOMKills(); got != 2 {
		t.Errorf("%d kills, want 2", got)
	}
}
