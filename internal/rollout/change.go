package rollout

// Kind says whether a change is new settings, a new package or a reboot.
type Kind string

// The kinds of change.
const (
	Settings Kind = "settings"
	Package  Kind = "package"
	Reboot   Kind = "reboot"
)

// LocalReboot is the ID of every reboot that root requests on the board itself. Cancelling it stops all such reboots
// until the operator resumes the rollout. Otherwise the reboot timer would boot the next board into a bad kernel.
const LocalReboot = "reboot"

// Change is something that a board does while it holds the rollout lock.
type Change struct {
	ID   string `json:"id"` // the same on all boards that make this change
	Kind Kind   `json:"kind"`
	// For a package, From and To are the old and the new version. For settings, To is the number of the settings
	// revision, or "" if only the profile file is to apply.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	Etcd int    `json:"etcd,omitempty"` // for a package, the minor version of the etcd in it
}

// String returns a name for the change that can be used in a sentence.
func (c Change) String() string {
	switch {
	case c == WayBack(c.From):
		return "the rollback from version " + c.From
	case c.Kind == Package && c.To == "":
		return "the upgrade"
	case c.Kind == Package:
		return "version " + c.To
	case c.Kind == Reboot:
		return "the reboot"
	case c.To == "":
		return "the profile file's settings"
	}
	return "settings revision " + c.To
}

// BatchesFrom is the number of online standbys from which a fleet changes its standbys in batches.
const BatchesFrom = 20

// maxBatch limits the harm that one batch can do. It also limits the load, because all other boards have to verify each
// board that restarts.
const maxBatch = 10

// BatchSize returns how many standbys may change at the same time. That is as many as have already passed the health
// check, but at most a quarter of all standbys, and at most maxBatch. It is 0 if the fleet is too small for batches.
func BatchSize(standbys, passed int) int {
	if standbys < BatchesFrom {
		return 0
	}
	return min(passed, standbys/4, maxBatch)
}
