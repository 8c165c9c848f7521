package placing

import (
	"strings"

	"muster/profiles"
)

// laterDefaults drops some keys while they have their defaults, as 0.5.0 does, so that an upgrade changes no ID.
var laterDefaults = strings.NewReplacer("\nzones: {}", "", "\nhostname: \"\"", "", "  probation: 24h\n", "",
	"  checks: []\n", "", "alert:\n  ping: \"\"\n", "")

// ProfileID returns a digest that differs between profiles with different settings. It does not reveal the secret.
func ProfileID(p *profiles.Profile) string {
	return digest([]byte(laterDefaults.Replace(string(p.Canonical().YAML(true)))))[:16]
}
