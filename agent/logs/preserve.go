package logs

import (
	"os"
	"path/filepath"

	"muster/agent/internal/crashes"
)

// Preserve keeps the log while kill ends the agent and stops its service, for which systemd empties the run directory.
// It returns the error of kill. Nothing depends on the log, so its own failures only lose that.
//
// The caller is root. Renaming follows no link that the agent may have made, and systemd gives the new run directory
// to the service at its next start.
func Preserve(runDir string, kill func() error) error {
	aside, err := os.MkdirTemp(filepath.Dir(filepath.Clean(runDir)), filepath.Base(runDir)+"-logs")
	if err != nil {
		return kill()
	}
	defer os.RemoveAll(aside)
	var moved []string
	for _, name := range append(crashes.Files(), directoryName) {
		if os.Rename(filepath.Join(runDir, name), filepath.Join(aside, name)) == nil {
			moved = append(moved, name)
		}
	}
	err = kill()
	for _, name := range moved {
		_ = os.MkdirAll(runDir, 0o755)
		_ = os.Rename(filepath.Join(aside, name), filepath.Join(runDir, name))
	}
	return err
}
