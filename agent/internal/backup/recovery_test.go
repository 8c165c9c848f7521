package backup

import (
	"strings"
	"testing"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/snapshots"
)

func TestRestoredHistory(t *testing.T) {
	off, onAgain := control.AccessChoice{Count: 1, Off: true}, control.AccessChoice{Count: 2}
	now := Config{Origin: control.Origin{Fleet: "lab", Secrets: []string{"secret"}}}
	for name, c := range map[string]struct {
		fleet, secret string
		laptop        snapshots.History
		access        control.AccessChoice
		certificates  int
	}{
		"this fleet":                 {fleet: "lab", secret: "secret", access: off, certificates: 1},
		"a later choice":             {fleet: "lab", secret: "secret", laptop: snapshots.History{Access: onAgain}, access: onAgain, certificates: 1},
		"a fleet with the same name": {fleet: "lab", secret: "other", certificates: 1},
		"another fleet":              {fleet: "shop", secret: "other"},
		"from before a rotation": {fleet: "lab", secret: "old", access: off, certificates: 1,
			laptop: snapshots.History{Origin: control.Origin{Replaced: []string{"old"}}}},
	} {
		saved := snapshots.History{Fleet: c.fleet, Secrets: []string{c.secret}, Access: off,
			Certificates: applications.Register{{Name: "web", Serial: "4" + strings.Repeat("1", 35)}}}
		got := now.restoredHistory(c.laptop, saved)
		if got.Access != c.access || len(got.Certificates) != c.certificates {
			t.Errorf("%s: the choice is %+v with %d certificates, want %+v with %d", name, got.Access,
				len(got.Certificates), c.access, c.certificates)
		}
	}
}
