package card

import (
	"regexp"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

var (
	disablingFile = regexp.MustCompile(`(?m)^[^#\n]*(\btouch\b|>|\bpath:)[^#\n]*/etc/cloud/cloud-init\.disabled`)
	seedOption    = regexp.MustCompile(`(?:^|\s)ds=nocloud\S*;(?:s|seedfrom)=([^;\s]+)`)
	bootFolder    = regexp.MustCompile(`^(file://)?/boot(/firmware)?/$`)
)

// endsCloudInit reports whether user-data disables cloud-init for later boots. The hook still runs at the first one.
func (c Card) endsCloudInit() bool { return disablingFile.MatchString(c.text(userData)) }

// checkHookRuns refuses a card whose board would not run vendor-data.
func (c Card) checkHookRuns() error {
	refuse := func(file, fault string, remedy problem.Remedy) error {
		return exit.Refuse("Muster would never be installed, because the "+file+" at "+c.Dir+" "+fault, remedy)
	}
	cmdline, settings := c.text(c.cmdlinePath()), c.settings()
	meta, _ := parseMapping(c.text(metaData)) // cloud-init takes no setting from a file that it cannot parse
	seed := seedOption.FindStringSubmatch(cmdline)
	vendor := settings.sub("vendor_data")
	switch {
	case hasWord(cmdline, "cloud-init=disabled"):
		return refuse(c.cmdlinePath(), `disables cloud-init with "cloud-init=disabled"`,
			problem.CardDisablesCloudInit.Remedy())
	case seed != nil && !bootFolder.MatchString(seed[1]):
		return refuse(c.cmdlinePath(), `makes cloud-init read its files from another place, with ";s=…"`,
			problem.CardDisablesCloudInit.Remedy())
	case meta.text("dsmode") == "disabled":
		return refuse(metaData, `disables cloud-init with "dsmode: disabled"`, problem.CardDisablesCloudInit.Remedy())
	case vendor.node != nil && (isNoMapping(vendor.node) || vendor.get("enabled") != nil && !vendor.isOn("enabled")):
		return refuse(userData, "disables vendor_data", problem.CardDisablesVendorData.Remedy())
	// A board that has Muster takes a new profile without cloud-init.
	case c.endsCloudInit() && c.hasBooted() && !c.hasImportedProfile() && !c.boardWroteLog():
		return refuse(userData, "has disabled cloud-init at an earlier boot", problem.CardEndedCloudInit.Remedy())
	}
	return nil
}
