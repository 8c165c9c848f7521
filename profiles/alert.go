package profiles

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"muster/internal/settings"
	"muster/internal/spelling"
)

const acceptedPing = `the http or https URL that your monitoring service gave you, or "" for no pings`

// secondURL finds the beginning of another URL behind a separator of a list.
var secondURL = regexp.MustCompile(`(?i)[,;]https?://`)

func alertSchema() key {
	return key{name: "alert", keys: []key{
		{name: "ping", kind: "URL",
			help: "The leader requests this URL about once a minute, while nothing is broken and no known board is " +
				"offline. A monitoring service can then raise an alarm when the requests stop. The URL usually " +
				"contains a token, so Muster shows only its host.",
			accepted: acceptedPing, set: setPing},
	}}
}

// setPing keeps the URL as it is written, because the service may tell spellings apart. Its errors never quote it.
func setPing(p *Profile, v scalar) error {
	const longest = 500
	if v.text == "" {
		p.AlertPing = ""
		return nil
	}
	// Without these characters the URL looks the same in any YAML quotes, so it can be found and masked.
	if strings.ContainsFunc(v.text, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"'\`, r) }) {
		return errors.New("contains a space, a quote or a special character. Write those as in %20")
	}
	u, err := url.Parse(v.text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" {
		return errors.New("is not an http or https URL")
	}
	port, err := strconv.ParseUint(cmp.Or(u.Port(), "80"), 10, 16)
	switch {
	case err != nil || port == 0:
		return errors.New("has a port outside the range 1 to 65535")
	case secondURL.MatchString(v.text):
		return errors.New("has more than one URL, but only one can be pinged")
	case strings.Contains(v.text, secretPrefix):
		return errors.New("contains a fleet's secret, which must not be sent to a monitoring service")
	case strings.Contains(v.text, "***"):
		return errors.New("has been overwritten with stars, as in a profile that a board has imported")
	case len(v.text) > longest:
		return fmt.Errorf("has more than %d characters", longest)
	}
	p.AlertPing = v.text
	return nil
}

// spellPing accepts the words for "none". It does not guess a missing scheme, because a wrong guess would send the
// token unencrypted, or never reach the service.
func spellPing(text string) (string, error) {
	if spelling.None(text) {
		return "", nil
	}
	return "", spelling.ErrUnknown
}

// checkPing refuses the masked URL from "agent profile show" wherever a board would request it.
func (d *decoder) checkPing() {
	if settings.IsMaskedURL(d.profile.AlertPing) && d.secret == (Secret{}) {
		d.reject(d.lines[settings.PingKey], settings.PingKey, `is only the masked form of a URL. "agent profile show `+
			`--full --out FILE" saves the whole one`, acceptedPing)
	}
}
