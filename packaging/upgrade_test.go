package packaging

import (
	"path/filepath"
	"testing"
)

// An upgrade runs the old postrm, and must leave the guard alone.
func TestRemovalEndsTheGuard(t *testing.T) {
	need(t, "dash", "find")
	root := t.TempDir()
	kept := filepath.Join(root, "var/lib/muster-upgrade/muster_1.0.deb")
	write(t, kept, "x", 0o600)
	var guard []string
	for _, name := range []string{"etc/systemd/system/muster-upgrade-guard.service", "var/lib/muster-upgrade/note.json",
		"etc/systemd/system/multi-user.target.wants/muster-upgrade-guard.service"} {
		guard = append(guard, filepath.Join(root, name))
		write(t, filepath.Join(root, name), "x", 0o600)
	}
	for _, action := range []string{"upgrade", "remove", "purge"} {
		run(t, []string{"DPKG_ROOT=" + root}, "dash", "-e", "postrm", action)
		for _, path := range guard {
			if exists(path) != (action == "upgrade") {
				t.Errorf("after %s: %s exists: %v", action, path, exists(path))
			}
		}
		if exists(kept) != (action != "purge") {
			t.Errorf("after %s: the kept package exists: %v", action, exists(kept))
		}
	}
}
