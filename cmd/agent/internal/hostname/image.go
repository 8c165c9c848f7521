package hostname

import (
	"regexp"
	"slices"
	"strings"
)

// image is what a system image says about itself: the content of its files in /etc, or "" for a missing one.
type image struct {
	armbian  string
	orangePi string
	radxa    string
	oldRadxa string
}

// readImage fails on an unreadable file, because the image's default name would then pass for the owner's.
func (h Host) readImage() (i image, err error) {
	for name, text := range map[string]*string{"armbian-release": &i.armbian, "orangepi-release": &i.orangePi,
		"rsdk/config.yaml": &i.radxa, "radxa_image_fingerprint": &i.oldRadxa} {
		if *text, err = h.read(name); err != nil {
			return image{}, err
		}
	}
	return i, nil
}

const (
	// Debian's images for the Pi have their date in the name.
	commonNames = `(?i)^(|\(none\)|localhost(\.localdomain)?|raspberrypi|ubuntu|debian|dietpi|armbian|rpi\d?-20\d{6})$`
	// One image of Armbian serves all these models, and takes the model's name at its first boot (armbian/build,
	// armbian-firstrun).
	armbianModels = `(?i)^(rpi(3aplus|3b|3bplus|4b|400|5b|500|zero2w|cm3|cm4|cm4s|cm5|cm5lite)|` +
		`nanopi-(r6s|r6c|m6|m6v2)|nanopct6(-lts|-lts-plus)?)$`
)

// IsDefault reports whether a host name is a default that can be recognized without reading the image's files.
func IsDefault(name string, armbian bool) bool {
	return regexp.MustCompile(commonNames).MatchString(name) ||
		armbian && regexp.MustCompile(armbianModels).MatchString(name)
}

// comesWith reports whether a host name is the image's default. Many images use the name of the board's model. An owner
// may choose such a name too, as in orangepi3, so it counts only on the image for that model.
func (i image) comesWith(name string) bool {
	if IsDefault(name, i.armbian != "") {
		return true
	}
	models := []string{valueOf(i.armbian, "BOARD="), valueOf(i.orangePi, "BOARD="), valueOf(i.radxa, "product:")}
	// Radxa's older images record only their build command, such as "./rbuild --shrink rock-3c bullseye xfce".
	for word := range strings.FieldsSeq(valueOf(i.oldRadxa, "RBUILD_COMMAND=")) {
		if strings.HasPrefix(word, "rock") || strings.HasPrefix(word, "radxa") {
			models = append(models, word)
		}
	}
	return slices.ContainsFunc(models, func(model string) bool { return strings.EqualFold(model, name) })
}

// valueOf returns what follows a key in the first line that begins with it, without quotes.
func valueOf(text, key string) string {
	for line := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(strings.TrimSpace(line), key); ok {
			return strings.Trim(value, ` "'`)
		}
	}
	return ""
}
