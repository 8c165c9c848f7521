package signed

import (
	"path/filepath"

	"muster/internal/rollout"
)

// Inbox asks root to follow a signed request. The agent writes it, so root believes nothing in it.
type Inbox struct {
	Envelope
	// Try changes when root should look again at a request that it has refused.
	Try string `json:"try"`
}

// InboxName is the name of the [Inbox] file in the run directory. muster-upgrade.path watches it.
const InboxName = "order.json"

// PackagesDir is the agent's store of packages in the state directory.
const PackagesDir = "packages"

// StoredName is the package's file in PackagesDir.
func (p Package) StoredName() string { return p.SHA256 + ".deb" }

// Record is root's account of the signed requests. Everybody may read it.
type Record struct {
	// The serial numbers of the last requests that the board has followed, or that asked nothing of it.
	Package   int64     `json:"package"`
	Reboot    int64     `json:"reboot"`
	Refused   Refusal   `json:"refused"`
	Rebooting Rebooting `json:"rebooting,omitzero"`
}

// Rebooting is a reboot that root has asked systemd for. Record.Reboot has its serial number already: a version that
// does not know this key would otherwise reboot once more.
type Rebooting struct {
	Serial int64  `json:"serial"`
	Before int64  `json:"before"` // Record.Reboot until then
	Boot   string `json:"boot"`   // the ID of the boot that is to end
}

// Refusal is the last request that root did not carry out.
type Refusal struct {
	ID  string `json:"id"`
	Try string `json:"try"`
	Why string `json:"why"`
}

// RootDir is root's directory for signed requests, beside the agent's state directory.
func RootDir(stateDir string) string {
	return filepath.Join(filepath.Clean(stateDir)+"-upgrade", "orders")
}

// RecordPath is the file of the Record.
func RecordPath(stateDir string) string { return filepath.Join(RootDir(stateDir), "followed.json") }

// Serial returns the serial number of the last request of a kind; 0 if there was none.
func (r Record) Serial(kind rollout.Kind) int64 {
	if kind == rollout.Package {
		return r.Package
	}
	return r.Reboot
}

// With returns the record after a request was followed.
func (r Record) With(o Request) Record {
	if r.Refused = (Refusal{}); o.Kind == rollout.Package {
		r.Package = o.Serial
	} else {
		r.Reboot = o.Serial
	}
	return r
}

// WithReboot returns the record just before a signed reboot ends the current boot.
func (r Record) WithReboot(o Request, boot string) Record {
	r.Rebooting = Rebooting{Serial: o.Serial, Before: r.Proven(boot).Reboot, Boot: boot}
	return r.With(o)
}

// Proven returns the record as it holds in a boot: only another boot ID proves a reboot. "" is unknown.
func (r Record) Proven(boot string) Record {
	if b := r.Rebooting; b.Serial == r.Reboot && (boot == "" || boot == b.Boot) {
		r.Reboot = b.Before
	}
	r.Rebooting = Rebooting{}
	return r
}

// Refuses reports whether root has answered this request with a refusal.
func (r Record) Refuses(q Inbox) bool { return r.Refused.ID == q.ID() && r.Refused.Try == q.Try }
