package fleet

import (
	"syscall"

	"muster/integration/boards"
)

// InstalledProfile is where the agent keeps the profile of a board.
const InstalledProfile = "/etc/muster/profile.yaml"

// EpochFile is where a board keeps how far it has followed the secrets of its fleet.
const EpochFile = StateDir + "epoch.json"

// HasFile reports whether a path exists on a board.
func HasFile(b *boards.Board, name string) bool {
	path, err := b.HostPath(name)
	return err == nil && syscall.Access(path, syscall.F_OK) == nil
}
