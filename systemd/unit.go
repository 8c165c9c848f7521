package systemd

import (
	"embed"
	"fmt"
	"path/filepath"
	"strings"
)

// Names of the units; those of services are without ".service".
const (
	Unit         = "muster"               // the agent
	ProfileUnit  = "muster-profile"       // takes a profile from the boot partition before the agent starts
	HostnameUnit = "muster-hostname"      // sets the host name before the agent starts
	MountUnit    = "muster-mount"         // starts the agent once a mount is there that came late
	QuorumUnit   = "muster-quorum"        // waits until the cluster can be written to
	QuorumTarget = "muster-quorum.target" // what programs that need the cluster are ordered after
	RebootUnit   = "muster-reboot"        // reboots the boards one at a time, if that is required and allowed
	RebootTimer  = "muster-reboot.timer"  // starts RebootUnit; the agent's unit pulls it in
	UpgradeUnit  = "muster-upgrade"       // carries out signed requests as root
	UpgradePath  = "muster-upgrade.path"  // starts UpgradeUnit at the agent's request; the agent's unit pulls it in
	ActionUnit   = "muster-action"        // runs a signed command for this board as root
	ActionPath   = "muster-action.path"   // starts ActionUnit, like UpgradePath
)

// Units are all of them in the order in which they are installed; they are removed the other way round. The agent's is
// last: it pulls others in.
var Units = []string{QuorumTarget, QuorumUnit, RebootUnit, RebootTimer, UpgradeUnit, UpgradePath, ActionUnit,
	ActionPath, MountUnit, HostnameUnit, ProfileUnit, Unit}

// binPlaceholder stands in a unit's text for the path of the binary, which is the only
// thing in it that differs between hosts.
const binPlaceholder = "@BIN@"

var (
	//go:embed muster.service muster-hostname.service muster-profile.service muster-quorum.service muster-quorum.target
	//go:embed muster-reboot.service muster-reboot.timer muster-upgrade.service muster-upgrade.path muster-mount.service
	//go:embed muster-action.service muster-action.path
	unitTexts embed.FS
	//go:embed muster.sysusers
	sysusersText string
	//go:embed muster.tmpfiles
	tmpfilesText string
)

// fileName is the name of a unit's file, by which systemd knows it.
func fileName(unit string) string {
	if filepath.Ext(unit) == "" {
		return unit + ".service"
	}
	return unit
}

// Text is one of the Units, for a binary at the absolute path bin. The package's
// file and the one that Install writes both are this text.
func Text(unit, bin string) (string, error) {
	text, err := unitTexts.ReadFile(fileName(unit))
	if err != nil {
		return "", fmt.Errorf("internal error (a bug to report): Muster does not include a systemd unit %s: %w", unit, err)
	}
	if !filepath.IsAbs(bin) || filepath.Clean(bin) != bin {
		return "", fmt.Errorf("cannot write a unit for %q: the path must be absolute and normalized, such "+
			"as /usr/local/bin/agent", bin)
	}
	// To systemd '%', quotes, spaces and more have a meaning in ExecStart=, and
	// another one in ExecPaths=; to kardianos/service '{' has.
	odd := func(r rune) bool {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9'
		return !letter && !strings.ContainsRune("/._+-", r)
	}
	if strings.ContainsFunc(bin, odd) {
		return "", fmt.Errorf("cannot write a unit for %q: the path may contain only letters, digits, '/', '.', '_', "+
			"'+' and '-'. Move the program to a path such as /usr/local/bin/agent", bin)
	}
	return strings.ReplaceAll(string(text), binPlaceholder, bin), nil
}

// unitHeader is how each text of ours begins.
const unitHeader = `# The unit of muster, as "agent service print" writes it.`

// ours tells whether a unit file was written by Install. Empty is what is left of
// one whose writing was cut off.
func ours(text string) bool { return text == "" || strings.HasPrefix(text, unitHeader) }
