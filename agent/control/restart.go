package control

import (
	"os"
	"path/filepath"
	"time"
)

// RestartRequest is the argument of [Restart].
type RestartRequest struct {
	// Awaited is true if the caller waits until the restart is over. A leader then waits only briefly to see whether
	// other boards want to restart first.
	Awaited bool `json:"awaited,omitempty"`
}

// restartTakes is the longest time that a command waits for an agent that has announced its restart.
const restartTakes = 20 * time.Second

func restartNote(runDir string) string { return filepath.Join(runDir, "restarting") }

// AnnounceRestart writes a file that tells commands that the sockets will be missing for a moment. It ignores errors,
// because without the file, commands merely fail instead of waiting.
func AnnounceRestart(runDir string) {
	_ = os.Remove(restartNote(runDir))
	_ = os.WriteFile(restartNote(runDir), nil, 0o600)
}

// RestartAnnounced returns when an agent last announced a restart. It returns the zero time if none has done so since
// the service was started.
func RestartAnnounced(runDir string) time.Time {
	note, err := os.Stat(restartNote(runDir))
	if err != nil {
		return time.Time{}
	}
	return note.ModTime()
}

// Restarting reports whether the agent has just announced a restart.
func Restarting(runDir string) bool { return time.Since(RestartAnnounced(runDir)).Abs() < restartTakes }
