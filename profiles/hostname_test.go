package profiles_test

import (
	"strings"
	"testing"

	"muster/internal/settings"
	"muster/profiles"
)

func TestHostname(t *testing.T) {
	for typed, want := range map[string]string{"lab-{id}": "lab-{id}", `"Lab-{ID}-a"`: "lab-{id}-a", `""`: "", "off": ""} {
		if got := parse(t, head+"hostname: "+typed).Hostname; got != want {
			t.Errorf("%s gives %q, want %q", typed, got, want)
		}
	}
	for _, bad := range []string{"lab", "{id}", `"{id}"`, "lab-{mac}", "lab_{id}", "lab-{id}.local", "lab-{id}-",
		`"a{id}\nb"`, "ä{id}", strings.Repeat("a", 58) + "{id}", fixed + "{id}"} {
		_, err := profiles.Parse("p.yaml", []byte(head+"hostname: "+bad))
		if err == nil || !strings.Contains(err.Error(), "hostname") || strings.Contains(err.Error(), fixed[5:15]) {
			t.Errorf("%s: %v", bad, err)
		}
	}
}

func TestOnlyTheFileSetsTheHostname(t *testing.T) {
	p := parse(t, head+"hostname: lab-{id}")
	edition := settings.Values{"hostname": `"other-{id}"`, "etcd.quota": "1GiB"}
	if _, err := p.Overlaid(edition); err == nil {
		t.Error("an overlay has changed it")
	}
	next, err := p.Overlaid(p.Ruling(edition, nil))
	if err != nil {
		t.Fatal(err)
	}
	if got := parse(t, string(next.With(p.Secret).JoinOnly().Portable())).Hostname; got != p.Hostname {
		t.Errorf("after an edition, a rotation and an export it is %q", got)
	}
}
