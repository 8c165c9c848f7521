package recovery

import (
	"context"
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// TestRestore_UnderNoSpace has a changed key that sorts before the keys that fill the database.
func TestRestore_UnderNoSpace(t *testing.T) {
	testtier.Long(t)
	r, client := singleBoard(t, fill.SmallQuota(1, 1))
	b := r.Leader
	r.Etcdctl(b, "put", "app", "old")
	name, _, _ := strings.Cut(r.Must(b, "agent", "snapshot", "save"), ":")
	r.Etcdctl(b, "put", "app", "new")
	fill.Hoard(r.Fleet, client)

	ctx, cancel := context.WithTimeout(t.Context(), fleet.Patience)
	defer cancel()
	// This restore would free nothing, so its write could never be made.
	if out, why, code := b.Run(ctx, "restore", "--yes", "--prefix", "app", name); code != 5 ||
		!strings.Contains(why, "`quota: ") {
		t.Fatalf("one key: exit %d: %s%s", code, out, why)
	}
	r.Expect(b, 0, []string{"restored: 1 key set to the old value"}, "restore", "--yes", name)
	r.MustHold(b, "app", "old")
}
