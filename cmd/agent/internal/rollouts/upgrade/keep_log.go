package upgrade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

const keepLogFile = "/run/systemd/system/muster.service.d/muster-upgrade.conf"

// keepLog makes the run directory outlast a stop of the service, as it does a restart, until the guard ends. Its log
// says why the version has failed, and the owner may have no login to read the journal.
func (r *Runner) keepLog(ctx context.Context) {
	if err := errors.Join(os.MkdirAll(filepath.Dir(keepLogFile), 0o755),
		os.WriteFile(keepLogFile, []byte("[Service]\nRuntimeDirectoryPreserve=yes\n"), 0o644),
		run(ctx, nil, "systemctl", "daemon-reload")); err != nil {
		fmt.Fprintf(r.Log, "cannot keep the log of the failed version, but the rollback continues: %v\n", err)
	}
}

// stopKeepingLog takes effect at systemd's next reload. If it fails, the next boot does its job.
func stopKeepingLog() {
	if os.Remove(keepLogFile) == nil {
		_ = os.Remove(filepath.Dir(keepLogFile)) // unless the owner has files there
	}
}
