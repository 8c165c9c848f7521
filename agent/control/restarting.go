package control

import (
	"os"
	"path/filepath"
	"time"
)

// restartTakes is the longest that a command waits for an agent that has announced its restart.
const restartTakes = 20 * time.Second

func restartNote(runDir string) string { return filepath.Join(runDir, "restarting") }

// AnnounceRestart tells commands that the sockets will be missing for a moment. Without the note they only fail sooner.
func AnnounceRestart(runDir string) {
	_ = os.Remove(restartNote(runDir))
	_ = os.WriteFile(restartNote(runDir), nil, 0o600)
}

// Restarting reports whether the agent has just announced a restart.
func Restarting(runDir string) bool {
	note, err := os.Stat(restartNote(runDir))
	return err == nil && time.Since(note.ModTime()).Abs() < restartTakes
}
