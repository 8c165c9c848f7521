package placing

import (
	"strings"

	"muster/profiles"
)

// laterDefaults drops the keys that were added after the first release, as long as they have their defaults. Boards have
// stored IDs that earlier releases computed, and an upgrade must not change them.
var laterDefaults = strings.NewReplacer("\nzones: {}", "", "\nhostname: \"\"", "", "  probation: 24h\n", "",
	"  checks: []\n", "", "alert:\n  ping: \"\"\n", "")

// ProfileID returns a digest that differs between profiles with different settings. It does not reveal the secret.
func ProfileID(p *profiles.Profile) string {
	return digest([]byte(laterDefaults.Replace(string(p.Canonical().YAML(true)))))[:16]
}
