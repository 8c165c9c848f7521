package containers

import (
	"context"
	"fmt"
	"testing"

	"muster/internal/testtier"
)

// TestRestartErasesAnImportedSnapshot: an upgrade ends with a rolling restart, and that must be enough to erase the
// snapshot that is still on the boot partition as restore.db.imported. The owner has removed its first copy.
func TestRestartErasesAnImportedSnapshot(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	b := New(t, 1, installed(t, suite(t))).Board(1)
	b.PowerOn()
	b.WriteFile("/root/lab.yaml", newProfile(t, b, "--cluster", "lab", "--boards", "1"), 0o600)
	must(t, b, "agent", "join", "--profile", "/root/lab.yaml")
	b.WriteFile("/boot/firmware/restore.db.imported", []byte("values"), 0o755)

	must(t, b, "agent", "service", "restart", "--no-wait")
	eventually(t, "the boot partition has no snapshot", func(ctx context.Context) error {
		left, err := try(ctx, b, "find", "/boot", "-iname", "restore.db*")
		if left != "" {
			return fmt.Errorf("it has %s", left)
		}
		return err
	})
	if got := must(t, b, "sh", "-c", "cd /etc/muster; stat -c '%a %U' snapshot-*; cat snapshot-*"); got != "600 root\nvalues" {
		t.Errorf("the private copy: %s", got)
	}
}
