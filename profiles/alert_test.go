package profiles_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"muster/profiles"
)

const (
	pingToken = "5bf66975-d4c7"
	pingURL   = "https://Monitor.example.com:8443/ping/" + pingToken + "?status=up&msg=OK&ping="
)

func TestAlertPing(t *testing.T) {
	for value, want := range map[string]string{
		pingURL:                                 pingURL,
		`"` + pingURL + ` "`:                    pingURL,
		"http://nas.local/" + pingToken:         "http://nas.local/" + pingToken,
		"https://me:" + pingToken + "@[::1]/up": "https://me:" + pingToken + "@[::1]/up",
		`""`:                                    "",
		"off":                                   "",
	} {
		text := []byte(head + "alert:\n  ping: " + value + "\n")
		p, err := profiles.Parse("lab.yaml", text)
		if err != nil || p.AlertPing != want {
			t.Fatalf("%s: %v", value, err)
		}
		for name, kept := range map[string][]byte{"in full": p.YAML(true), "for a card": p.Portable()} {
			if again, err := profiles.Parse(name, kept); err != nil || !again.Equal(p) {
				t.Errorf("%s loses %s: %v", name, value, err)
			}
		}
		if again, err := p.ParseBeside(p.WithoutSecret()); err != nil || !again.Equal(p) {
			t.Errorf("a laptop does not get %s: %v", value, err)
		}
		masked, _ := profiles.MaskSecrets(text)
		shown := fmt.Sprint(string(p.YAML(false)), p.Annotated(nil), p.Settings().Shown(), string(masked))
		if strings.Contains(shown, pingToken) {
			t.Errorf("the token is shown:\n%s", shown)
		}
	}
}

func TestAlertPing_MistakesDoNotShowTheToken(t *testing.T) {
	for text, want := range map[string]string{
		"alert:\n  ping: monitor.example.com/" + pingToken:          "not an http or https URL",
		"alert:\n  ping: ftp://example.com/" + pingToken:            "not an http or https URL",
		"alert:\n  ping: https:///" + pingToken:                     "not an http or https URL",
		"alert:\n  ping: https://example.com:0/" + pingToken:        "port",
		"alert:\n  ping: https://example.com/" + pingToken + " x":   "a space",
		"alert:\n  ping: https://example.com/%zz" + pingToken:       "not an http or https URL",
		"alert:\n  ping: https://example.com/mst1-" + pingToken:     "a fleet's secret",
		"alert:\n  ping: https://example.com/...":                   "masked form",
		"alert:\n  ping: [https://example.com/" + pingToken + "]":   "not a single value",
		"alert:\n  ping:https://example.com/" + pingToken:           "",
		"alert:\n  ping=https://example.com/" + pingToken:           "",
		"alert:\n  url: https://example.com/" + pingToken:           "unknown key",
		"alert: https://example.com/" + pingToken:                   "",
		"alert.ping: https://example.com/" + pingToken:              "indented line",
		"alert.ping=https://example.com/" + pingToken:               "",
		"alert:\n  https://example.com/" + pingToken + ": yes":      "",
		"alert:\n  ping: \"https://example.com/" + pingToken:        "",
		"etcd:\n  quota: https://example.com/" + pingToken:          "etcd.quota",
		"alert:\n  ping: http://a/" + strings.Repeat(pingToken, 40): "more than 500",
	} {
		_, err := profiles.Parse("lab.yaml", []byte(head+text+"\n"))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), pingToken[:8]) {
			t.Errorf("%s\nwant %q, got: %v", text, want, err)
		}
	}
}

func TestAlertPing_IsErasedHoweverItIsWritten(t *testing.T) {
	for _, text := range []string{
		"alert: {ping: '" + pingURL + "'}",
		`{"alert": {"ping": "` + pingURL + `"}}`,
		"alert:\r\n  ping:\r\n    " + pingURL + "\r\n",
		"alert:\n  ping: >-\n    " + pingURL,
		"alert:\n  #ping: " + pingURL,
		"# agent profile set alert.ping=" + pingURL,
		"alert:\n  ping: " + strings.Repeat("*", 37) + pingURL[37:], // a power cut has interrupted the erasing
	} {
		masked, _ := profiles.MaskSecrets([]byte(text))
		again, begun := profiles.MaskSecrets(masked)
		if bytes.Contains(masked, []byte(pingToken)) || len(masked) != len(text) || !bytes.Equal(again, masked) || !begun {
			t.Errorf("%q became %q", text, masked)
		}
	}
	fresh, err := profiles.New(profiles.NewOptions{})
	if masked, _ := profiles.MaskSecrets(fresh); err != nil || !bytes.HasSuffix(masked, fresh[len(fresh)-300:]) {
		t.Errorf("the comments of a new profile are masked: %v", err)
	}
}
