package placing

import (
	"os"
	"path/filepath"

	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wholefile"
)

// ejectNote holds the directory of an unfinished `agent eject`. It lies beside the profile, because the eject begins
// while the agent still owns the state directory.
func ejectNote(configDir string) string { return filepath.Join(configDir, "ejecting") }

// NoteEject records that an eject into dir has begun. With dir "", no eject is unfinished any more.
func NoteEject(configDir, dir string) error {
	if dir != "" {
		return wholefile.Write(ejectNote(configDir), []byte(dir), 0o644)
	}
	if !wholefile.Exists(ejectNote(configDir)) {
		return nil // on a read-only file system even the removal of a missing file fails
	}
	return durable.Remove(ejectNote(configDir))
}

// Ejecting returns the directory of an unfinished eject, or "" if none is known.
func Ejecting(configDir string) string {
	dir, _ := os.ReadFile(ejectNote(configDir))
	return string(dir)
}

// UnfinishedEject returns the warning of an eject that has begun on this board, if there is one.
func UnfinishedEject(configDir string) problem.Problem {
	dir := Ejecting(configDir)
	if dir == "" {
		return problem.Problem{}
	}
	return problem.EjectUnfinished.Found("the handover of this board to standalone etcd (eject) was started but not "+
		"finished, so its etcd member may be down now or after the next boot", quote.Shell(dir))
}
