package upgrade

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"muster/internal/rollout"
)

// conditions returns a digest of what decides, beside the package, whether the agent works: the boot, and the files
// that the owner writes. It goes by the times of the files, so that a correction to the earlier text shows too.
func conditions() string {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return digestOf(boot, "/etc/default/muster", "/etc/muster/profile.yaml", unitDir+"/muster.service",
		unitDir+"/muster.service.d/*", "/run/systemd/system/muster.service.d/*")
}

func digestOf(boot []byte, patterns ...string) string {
	sum := sha256.New()
	sum.Write(boot)
	for _, pattern := range patterns {
		paths, _ := filepath.Glob(pattern)
		for _, path := range paths {
			if path == keepLogFile {
				continue // the rollback itself has made it
			}
			info, err := os.Stat(path)
			if fmt.Fprintln(sum, path, err); err == nil {
				s := info.Sys().(*syscall.Stat_t)
				fmt.Fprintln(sum, s.Ino, s.Size, info.ModTime().UnixNano(), s.Mode, s.Uid, s.Gid)
			}
		}
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

// observeAfterRollback adds to the agent's reply what the proof needs. If systemd does not answer, nothing can be
// proved.
func observeAfterRollback(ctx context.Context, n Note, r rollout.Reply) rollout.ProofSight {
	shown, err := output(ctx, "systemctl", "show", "--property=NRestarts", "muster.service")
	return rollout.ProofSight{Reply: r, Restarts: observeUnit(shown).Restarts,
		Same: err == nil && conditions() == n.Conditions}
}
