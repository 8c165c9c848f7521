package profiles_test

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"muster/profiles"
)

func TestRebootWindow(t *testing.T) {
	for _, c := range []struct{ text, want, open, closed string }{
		{"03:00-05:00", "03:00-05:00", "03:00 04:59", "02:59 05:00"},
		{"3-5", "03:00-05:00", "03:00", "05:00"},
		{"3.30 – 5.00", "03:30-05:00", "03:30", "03:29"},
		{"22:00 to 2:00", "22:00-02:00", "22:00 00:00 01:59", "02:00 21:59"},
		{"22:00-24:00", "22:00-00:00", "23:59", "00:00"},
		{"00:00-24:00", "any", "00:00 12:00 23:59", ""},
		{"any", "any", "00:00 23:59", ""},
	} {
		p := parse(t, head+"reboot:\n  window: "+c.text+"\n")
		w := p.Reboot.Window
		if again := parse(t, string(p.YAML(true))); w.String() != c.want || again.Reboot.Window != w {
			t.Errorf("%s is %s, and printed and read again %s; want %s", c.text, w, again.Reboot.Window, c.want)
		}
		for clock := range strings.FieldsSeq(c.open + " " + c.closed) {
			if at, _ := time.Parse("15:04", clock); w.Contains(at) != strings.Contains(c.open, clock) {
				t.Errorf("%s at %s: open is %v", c.text, clock, w.Contains(at))
			}
		}
	}
}

func TestBadRolloutKeys(t *testing.T) {
	private := base64.StdEncoding.EncodeToString([]byte("EdScB2" + strings.Repeat("private", 20)))
	for text, want := range map[string]string{
		"reboot: {window: 03:00}":       "not a time range",
		"reboot: {window: 03:00-03:10}": "too short",
		"reboot: {window: 03:00-03:00}": "too short",
		"reboot: {window: 23:00-24:30}": "after 24:00",
		"reboot: {when: always}":        "never or required",
		"rollout: {timeout: 1s}":        "10s to 1h",
		"rollout: {healthy_for: 0}":     "auto, or 1s to 24h",
		"owner_keys: [" + private + "]": "not a public key",
		"rollout: {probation: 8d}":      "up to 168h",

		"rollout: {checks: ['http://board.example/']}":                     "loopback",
		"rollout: {checks: ['http://127.0.0.1.example/']}":                 "loopback",
		"rollout: {checks: ['http://0.0.0.0/']}":                           "loopback",
		"rollout: {checks: ['file:///etc/hosts']}":                         "not an http",
		"rollout: {checks: ['http://localhost/?a b']}":                     "not an http",
		"rollout: {checks: ['http://localhost:70000']}":                    "port",
		"rollout: {checks: ['http://me:" + private[:16] + "@localhost/']}": "credentials",
	} {
		_, err := profiles.Parse("p.yaml", []byte(head+text+"\n"))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), private[:16]) {
			t.Errorf("%s: %v; want %q", text, err, want)
		}
	}
}

func TestChecksAsPeopleTypeThem(t *testing.T) {
	p := parse(t, head+"rollout: {probation: off, checks: ['localhost:8008/a?lag=1', 'HTTP://LocalHost:8008/a?lag=1', "+
		"'https://[::1]']}\n")
	p = parse(t, string(p.YAML(true)))
	if got := strings.Join(p.Rollout.Checks, " "); got != "http://localhost:8008/a?lag=1 https://[::1]" ||
		p.Rollout.Probation != 0 {
		t.Errorf("checks %s, probation %v", got, p.Rollout.Probation)
	}
}
