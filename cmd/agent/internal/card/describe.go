package card

import (
	"fmt"
	"slices"
	"strings"

	"muster/agent/placing"
)

// Describe returns the text to confirm, with the caller's notes about the fleet.
func (ch *Changes) Describe(notes []string) string {
	lines := []string{"Card: " + ch.card.Dir}
	for _, step := range ch.steps {
		lines = append(lines, "  - "+step)
	}
	if len(ch.steps) == 0 {
		lines = append(lines, "The card already has the right files, so nothing needs to be written.")
	}
	for _, warning := range ch.Warnings {
		lines = append(lines, "Warning: "+warning)
	}
	return strings.Join(slices.Concat(lines, notes, ch.notes), "\n")
}

func (c Card) warnings(want Contents) (all []string) {
	if c.mayHoldData() {
		all = append(all, "This card has been used before, and may hold a voter's data. That data stays on the card, "+
			"and so does an installed version of Muster. If the card is from another fleet, flash it again first, but "+
			"only if that fleet can do without it.")
	}
	if name := c.chosenHostname(); name != "" && want.Profile.Hostname != "" && want.Name == "" && !c.has(nameFile) {
		all = append(all, fmt.Sprintf("user-data sets the host name %s, so the profile's pattern %s will not apply. "+
			"Give each card a different name, or leave the Imager's host name empty.", name, want.Profile.Hostname))
	}
	if c.endsCloudInit() && !c.neverBooted() {
		all = append(all, "user-data disables cloud-init after the first boot. If this card has booted before, its "+
			`board will not install Muster or an application from it, and you need "agent install" instead.`)
	}
	if date := c.imageDate(); date != "" && date < firstTrixie {
		all = append(all, "This Raspberry Pi OS is older than trixie, and does not come with cloud-init. Unless you "+
			`have added that, the card will not install Muster, and you need "agent install" instead.`)
	}
	if c.has("firstrun.sh") && c.imageDate() >= firstWithSeeds {
		all = append(all, "The card has the settings of Raspberry Pi Imager 1.x, which this image ignores. If you "+
			"need a login or Wi-Fi, flash it again with Imager 2.0 or later.")
	}
	return all
}

// snapshotNotes never offer to remove a snapshot, because it may be the owner's only backup.
func (c Card) snapshotNotes(want Contents) []string {
	switch {
	case c.hasAny(placing.RestoreNames...):
		return []string{"The card has a snapshot called restore.db. If its board creates a new cluster, that " +
			"cluster starts with the snapshot's data. The board moves the file off the boot partition, so keep your " +
			"own copy."}
	case want.Bootstrap:
		return []string{"The new cluster will be empty. To start it from a backup, copy the snapshot to each card as " +
			"restore.db before the first boot."}
	}
	return nil
}
