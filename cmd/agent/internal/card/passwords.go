package card

import (
	"fmt"
	"strings"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// isArmbian also knows the images that boot through extlinux, and so have no armbianEnv.txt.
func (c Card) isArmbian() bool {
	return c.hasAny("armbianEnv.txt", "boot.bmp") || strings.Contains(c.text(metaData), "instance_id: armbian")
}

// passwordsIn returns the passwords that a user-data sets, by user. That of the image's default user is under "".
func passwordsIn(settings mapping) map[string]string {
	passwords := map[string]string{}
	chpasswd := settings.sub("chpasswd")
	for _, item := range items(chpasswd.get("users")) {
		passwords[mapping{item}.text("name")] = mapping{item}.text("password")
	}
	for _, item := range items(chpasswd.get("list")) {
		for line := range strings.Lines(item.Value) {
			user, password, _ := strings.Cut(strings.TrimSpace(line), ":")
			passwords[user] = password
		}
	}
	if len(passwords) == 0 {
		passwords[""] = settings.text("password")
	}
	return passwords
}

// checkPasswords refuses a card that lets anyone log in. The images count on a first login to change their password,
// and nobody logs in to these boards. Ubuntu's user-data sets the password, and allows it over SSH up to 23.04
// (canonical/pi-gadget). Armbian's image has both built in (armbian/build, distro-agnostic.sh).
func (c Card) checkPasswords() error {
	settings := c.settings()
	passwords := passwordsIn(settings)
	ofRoot, setsRoot := passwords["root"]
	var user string
	switch {
	case settings.isOff("ssh_pwauth"):
		return nil
	case passwords["ubuntu"] == "ubuntu" || passwords[""] == "ubuntu":
		user = "ubuntu"
	case c.isArmbian() && (!setsRoot || ofRoot == "1234"):
		user = "root"
	default:
		return nil
	}
	return exit.Refuse(fmt.Sprintf("the card at %s lets anyone on the network log in as %s with the image's default "+
		"password, and read the fleet's secret", c.Dir, user), problem.CardHasDefaultPassword.Remedy())
}
