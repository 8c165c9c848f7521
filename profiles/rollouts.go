package profiles

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// Rollout sets the health gate that a board must pass after a change.
type Rollout struct {
	HealthyFor time.Duration // 0: auto, by the kind of change
	Timeout    time.Duration // from the agent's start until the board must be healthy
	Probation  time.Duration // how long a package can still be taken back after its gate; 0: not at all
	Checks     []string      // URLs of the applications on the board
}

// Reboot says when a board reboots by itself.
type Reboot struct {
	WhenRequired bool // /run/reboot-required exists
	Window       Window
}

// Window is a time of day in the board's zone, in minutes after midnight. It may span midnight. The zero value means
// any time.
type Window struct{ From, Until int }

// Contains reports whether the window is open at t.
func (w Window) Contains(t time.Time) bool {
	minute := t.Hour()*60 + t.Minute()
	if w.From < w.Until {
		return w.From <= minute && minute < w.Until
	}
	return minute >= w.From || minute < w.Until
}

// String is the window as a profile has it.
func (w Window) String() string {
	if w == (Window{}) {
		return "any"
	}
	return fmt.Sprintf("%02d:%02d-%02d:%02d", w.From/60, w.From%60, w.Until/60, w.Until%60)
}

// shortestWindow is the period of the timer that looks for a required reboot, with room for its jitter.
const shortestWindow = 30

func rolloutSchema() []key {
	return []key{
		{name: "rollout", keys: []key{
			{name: "healthy_for", kind: "duration",
				help: "How long a board must stay healthy after a change before the rollout moves on to the next " +
					"board. `auto` is 30s for settings, and 2m for an upgrade or a reboot.",
				accepted: "auto, or 1s to 24h", set: func(p *Profile, v scalar) error {
					if v.text == "auto" {
						p.Rollout.HealthyFor = 0
						return nil
					}
					return v.duration(&p.Rollout.HealthyFor, time.Second, 24*time.Hour)
				}},
			{name: "timeout", kind: "duration",
				help: "How long a board may take to become healthy after a change. If it takes longer, the change is " +
					"rolled back. Muster also reports a board that has been offline for this long during its change.",
				accepted: "10s to 1h", set: func(p *Profile, v scalar) error {
					return v.duration(&p.Rollout.Timeout, 10*time.Second, time.Hour)
				}},
			{name: "probation", kind: "duration",
				help: "The rollback window: how long after passing its health check a board still rolls back " +
					"automatically if the new version fails. Time during which the board is off does not count.",
				accepted: "up to 168h, or 0 to disable it", set: func(p *Profile, v scalar) error {
					return v.duration(&p.Rollout.Probation, 0, 7*24*time.Hour)
				}},
			{name: "checks", kind: "list",
				help: "Health check URLs of applications that run on the board itself. A check passes if a GET " +
					"returns 2xx. Muster warns if a check starts to fail, or if it fails on all boards. During a " +
					"rollout, a check that passed before the change must pass again for the board to count as " +
					"healthy.",
				list: true, accepted: "an http or https URL on localhost, 127.0.0.1 or [::1] (at most 16 URLs)",
				set: addCheck},
		}},
		{name: "reboot", keys: []key{
			{name: "when", kind: "word",
				help: "With `required`, a board reboots automatically when `/run/reboot-required` exists. Boards " +
					"reboot one at a time.",
				accepted: "never or required", set: func(p *Profile, v scalar) error {
					return choose(v, &p.Reboot.WhenRequired, map[string]bool{"never": false, "required": true})
				}},
			{name: "window", kind: "times",
				help: "The time of day when an automatic reboot may begin, in the board's time zone. The window " +
					"may span midnight.",
				accepted: `any, or a range of at least 30 minutes such as "03:00-05:00"`, set: setWindow},
		}},
		alertSchema(),
	}
}

func setWindow(p *Profile, v scalar) error {
	if v.text == "any" || v.text == "" {
		p.Reboot.Window = Window{}
		return nil
	}
	const clock = `([01]?[0-9]|2[0-4])(?:[:.]([0-5][0-9]))?`
	m := regexp.MustCompile(`^` + clock + ` *(?:-|–|to) *` + clock + `$`).FindStringSubmatch(v.text)
	if m == nil {
		return fmt.Errorf("%s is not a time range", shown(v.typed))
	}
	const day = 24 * 60
	minute := func(hours, minutes string) int {
		h, _ := strconv.Atoi(hours)
		m, _ := strconv.Atoi(minutes) // "" is 0
		return h*60 + m
	}
	from, until := minute(m[1], m[2]), minute(m[3], m[4])
	switch {
	case from > day || until > day:
		return fmt.Errorf("%s has a time after 24:00", shown(v.typed))
	case from == 0 && until == day:
	case (until-from+day)%day < shortestWindow:
		return fmt.Errorf("%s is too short", shown(v.typed))
	}
	p.Reboot.Window = Window{from % day, until % day}
	return nil
}

// addOwnerKey checks the form of a key: "Ed", eight bytes of ID and 32 of an Ed25519 key, in base64. Other text is not
// shown, because it may be the private key.
func addOwnerKey(p *Profile, v scalar) error {
	const most = 8
	text := strings.TrimSpace(v.text)
	raw, err := base64.StdEncoding.DecodeString(text)
	switch {
	case err != nil || len(raw) != 42 || string(raw[:2]) != "Ed":
		return errors.New("is not a public key. Use the second line of the .pub file")
	case len(p.OwnerKeys) == most:
		return fmt.Errorf("has more than %d keys", most)
	case !slices.Contains(p.OwnerKeys, text):
		p.OwnerKeys = append(p.OwnerKeys, text)
	}
	return nil
}

// addCheck takes a URL on the loopback. Errors do not repeat it, because it may hold a password.
func addCheck(p *Profile, v scalar) error {
	const most, longest = 16, 200
	text := strings.TrimSpace(v.text)
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || strings.ContainsFunc(text, unicode.IsSpace) {
		return errors.New("is not an http or https URL")
	}
	u.Host = strings.ToLower(u.Host)
	address, _ := netip.ParseAddr(u.Hostname())
	port, err := strconv.ParseUint(cmp.Or(u.Port(), "80"), 10, 16)
	switch text = u.String(); {
	case u.User != nil || strings.Contains(text, "mst1-"):
		return errors.New("contains credentials or a secret, which every board would display")
	case u.Hostname() != "localhost" && !address.IsLoopback():
		return errors.New("does not point to the board's own loopback address")
	case err != nil || port == 0:
		return errors.New("has a port outside the range 1 to 65535")
	case len(text) > longest:
		return fmt.Errorf("has a URL of more than %d characters", longest)
	case slices.Contains(p.Rollout.Checks, text):
	case len(p.Rollout.Checks) == most:
		return fmt.Errorf("has more than %d URLs", most)
	default:
		p.Rollout.Checks = append(p.Rollout.Checks, text)
	}
	return nil
}
