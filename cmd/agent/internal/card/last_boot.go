package card

import (
	"regexp"
	"slices"
	"strings"

	"muster/profiles"
)

// notRunYet is the muster.log of a new card. The hook replaces or removes it, so it stays only if the hook never ran.
const notRunYet = notRunYetBegins + "\r\n" +
	"If its board has been on for several minutes, then the board did not boot from this card, or cloud-init did " +
	"not run vendor-data.\r\n" +
	"Check the board's power supply, and that the image is made for this board.\r\n"

const notRunYetBegins = "This card has not run Muster's setup yet."

func (c Card) boardWroteLog() bool {
	return c.has(logFile) && !strings.HasPrefix(c.text(logFile), notRunYetBegins)
}

// hasBooted is false if the card does not show it.
func (c Card) hasBooted() bool {
	return c.imageDate() >= firstTrixie && c.cmdlinePath() != "" && !c.neverBooted()
}

// mayHoldData counts every boot, because Muster may have been installed over the network.
func (c Card) mayHoldData() bool {
	return c.hasImportedProfile() || c.boardWroteLog() || c.hasBooted()
}

// LastBoot explains what the card's files say about its last boot. It refuses an image that is not supported, unless
// Muster has run there anyway.
func (c Card) LastBoot() (string, error) {
	imported := c.hasImportedProfile()
	if err := c.CheckImage(); err != nil && !imported && !c.boardWroteLog() {
		return "", err
	}
	story := strings.TrimSpace(c.describeApplication()+"\n"+c.describeName()) + "\n" + strings.TrimSpace(c.story())
	if err := whyDropped(c.text(userData)); err != nil {
		story += "\ncloud-init ignores the whole user-data, and any login in it, because " + err.Error() + "."
	}
	if imported {
		story += "\nMuster has run from this card, so it may hold a voter's data."
	}
	return story, nil
}

func (c Card) story() string {
	const prepareAgain = ` To fix that, run "agent card" again.`
	packages := c.matching(isPackage)
	hasProfile := len(c.matching(isProfile)) > 0
	imported := c.hasImportedProfile()
	mistakes := c.profileMistakes()
	isIntact := func(name string) bool { return strings.Contains(c.text(vendorData), "\n# sha256 "+c.files[name].hash) }
	switch {
	case c.boardWroteLog():
		return "The board left this in muster.log:\n\n" + quoted(c.text(logFile))
	case mistakes != nil:
		return "The board will not import " + c.nextProfile() + ":\n\n" + quoted(mistakes.Error()) +
			"\n" + `Correct that file, or delete it and run "agent card" again.`
	case len(packages) == 0 && !hasProfile && imported:
		return "Muster was installed, imported its profile, and has reported no problem. A board that finds no " +
			"cluster writes muster.log after three minutes, so leave it on for that long before you check its card."
	case len(packages) == 0 && !hasProfile && !c.has(vendorData):
		return `This card has not been prepared for Muster. To prepare it, run "agent card".`
	case !c.has(vendorData):
		return "vendor-data is missing, so nothing installs Muster." + prepareAgain
	case len(packages) == 0 && imported:
		return "Muster was installed, but has not imported the new muster.yaml. Either the board has not booted " +
			"since, or that profile belongs to another fleet."
	case len(packages) == 0:
		return "muster.deb is missing, and the board has not imported a profile." + prepareAgain
	case !slices.ContainsFunc(packages, isIntact):
		return packages[0] + " is damaged, or is not the package that belongs to vendor-data." + prepareAgain
	case !hasProfile && !imported:
		return "muster.yaml is missing, so the board would have no profile." + prepareAgain
	case !c.has(metaData):
		return "meta-data is missing, so cloud-init ignores the card's files." + prepareAgain
	case !c.has(userData):
		return "user-data is missing, so cloud-init ignores the card's files." + prepareAgain
	}
	return c.whyNotRun(prepareAgain)
}

var lineStart = regexp.MustCompile(`(?m)^.`)

// quoted sets a text off from the story, without any secret in it.
func quoted(text string) string {
	masked, _ := profiles.MaskSecrets([]byte(strings.ReplaceAll(text, "\r", "")))
	return lineStart.ReplaceAllString(strings.TrimSpace(string(masked)), "  $0") + "\n"
}

func (c Card) whyNotRun(prepareAgain string) string {
	const notRun = notRunYetBegins + " "
	cmdline := c.text(c.cmdlinePath())
	switch err := c.checkHookRuns(); {
	case err != nil:
		return notRun + err.Error() + `. To see what to do, run "agent card" again.`
	case strings.HasPrefix(c.text(vendorData), byteOrderMark):
		return notRun + "cloud-init ignores its vendor-data, which begins with a byte order mark." + prepareAgain
	case c.neverBooted():
		return "The card is ready, and has not booted yet. If it has been in a board, check the power supply, and " +
			"that the image is made for that board."
	case withoutInstanceID(cmdline) != cmdline:
		return notRun + "If it had booted before the files were copied, the Imager's ;i=… in " + c.cmdlinePath() +
			" makes cloud-init ignore them." + prepareAgain
	}
	return notRun + "Its files are complete. If it has been in a board for several minutes since they were written, " +
		"then the board did not boot from it, or cloud-init did not run vendor-data. Check the power supply and the " +
		"image."
}
