package statedir

import (
	"os"
	"path/filepath"
	"time"

	"muster/internal/wholefile"
)

const crashOutputFile = "crash.log"

// CrashOutput returns the output of the agent's last crash, and when it was saved. It needs no lock.
func CrashOutput(stateDir string) (output string, saved time.Time, err error) {
	path := filepath.Join(stateDir, crashOutputFile)
	info, err := os.Stat(path)
	if err != nil {
		return "", saved, err
	}
	text, err := os.ReadFile(path)
	return string(text), info.ModTime(), err
}

// KeepCrashOutput replaces the output of the agent's last crash.
func (d *Dir) KeepCrashOutput(output string) error {
	return d.WriteFile(d.Path(crashOutputFile), []byte(output), wholefile.Private().Mode)
}
