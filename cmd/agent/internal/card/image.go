package card

import (
	"regexp"
	"strings"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// Raspberry Pi OS has had cloud-init since its first trixie image, but its seed files only since a later one.
const (
	firstTrixie    = "2025-10-01"
	firstWithSeeds = "2025-11-24"
)

var piOSDate = regexp.MustCompile(`\b\d{4}-\d\d-\d\d\b`)

func (c Card) isPiOS() bool { return c.has(issueFile) }

// imageDate is the date of a Raspberry Pi OS image, or "".
func (c Card) imageDate() string { return piOSDate.FindString(c.text(issueFile)) }

// Arch returns the architecture of the image, or "" if its files do not show it.
func (c Card) Arch() string {
	switch {
	case !c.isPiOS():
		return ""
	case c.hasAny("kernel7.img", "kernel7l.img", "kernel.img"): // the 32-bit image has kernel8.img too
		return "armhf"
	case c.hasAny("kernel8.img", "kernel_2712.img"):
		return "arm64"
	}
	return ""
}

// neverBooted is true only of Raspberry Pi OS trixie and later, whose first boot removes this word.
func (c Card) neverBooted() bool { return hasWord(c.text(c.cmdlinePath()), "resize") }

// hasCloudInit reports whether the image reads vendor-data from this partition. The bookworm images have the same
// dates as the first trixie images, and only the command line of a new card tells them apart.
func (c Card) hasCloudInit() bool {
	switch {
	case c.has("dietpi.txt"): // it has none, even if the Imager has written those files
		return false
	case c.has(userData) && c.has(metaData):
		return true
	case c.hasAny(userData, metaData) && c.cmdlinePath() != "": // the other one has been lost
		return true
	}
	return c.imageDate() >= firstTrixie && c.imageDate() < firstWithSeeds && c.neverBooted()
}

// isBootPartition is also true of the images that are not supported.
func (c Card) isBootPartition() bool {
	return c.hasCloudInit() || c.hasAny(cmdlineFile, "armbianEnv.txt", "dietpi.txt", "before.txt")
}

// hasForeignVendorData is false for the vendor-data of every release, also after an editor has saved it.
func (c Card) hasForeignVendorData() bool {
	text := c.text(vendorData)
	return strings.TrimSpace(text) != "" && !strings.Contains(text, "\n# Installs Muster from the boot partition")
}

// CheckImage refuses a card that would not install Muster.
func (c Card) CheckImage() error {
	switch {
	case !c.isBootPartition():
		return exit.Refuse(c.Dir+" is not the boot partition of a supported image, because it lacks user-data or "+
			"meta-data", problem.CardIsNoImage.Remedy())
	case !c.hasCloudInit():
		return exit.Refuse("the image at "+c.Dir+" cannot install Muster at its first boot, because it does not use "+
			"cloud-init", problem.CardLacksCloudInit.Remedy())
	case c.hasForeignVendorData():
		return exit.Refuse(c.Dir+" already has a vendor-data that is not Muster's", problem.CardHasVendorData.Remedy())
	}
	return nil
}
