package placing

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"muster/agent/statedir"
	"muster/internal/settings"
	"muster/profiles"
)

// Prevail lets a profile file win over the fleet's edition from the agent's next start, in the keys that begin with
// prefix. It returns the keys that this changes.
//
// One member whose quota is too small stops the writes of all. So the quota is lowered only if the data is known to
// fit, and otherwise there is a warning. database is its size on other members; 0: unknown.
//
// A file that is older than the edition would also end the external copies or the alarm's pings without anyone having
// asked for that. So their destinations stay if the file has none, again with a warning.
func Prevail(stateDir string, file *profiles.Profile, prefix string, database int64) (keys []string, warning string,
	err error) {
	record, err := statedir.RolloutOf(stateDir)
	if err != nil {
		return nil, "this board uses only its profile file for now, because its copy of the settings that were " +
			"applied to the fleet is unreadable: " + err.Error(), nil // as the agent does
	}
	o := record.InForce()
	edition, base := settings.Parse(o.Edition.Text), settings.Parse(o.Base)
	keys = slices.DeleteFunc(file.Overridden(edition, base), func(key string) bool {
		return !strings.HasPrefix(key, prefix)
	})
	if own, err := os.Stat(filepath.Join(stateDir, "etcd", "member", "snap", "db")); err == nil {
		database = max(database, own.Size())
	}
	keys, warnings := keepDestinations(keys, file)
	const quota = "etcd.quota"
	if i := slices.Index(keys, quota); i >= 0 && (database == 0 || file.Etcd.Quota <= database) {
		if now, err := file.Overlaid(file.Ruling(edition, base)); err == nil && now.Etcd.Quota > file.Etcd.Quota {
			keys = slices.Delete(keys, i, i+1)
			warnings = append(warnings, fmt.Sprintf("%s stays at the fleet's value of %s, because the database may not fit into the %s "+
				"that the file allows. Set the fleet's value in the profile file too",
				quota, edition[quota], file.Settings()[quota]))
		}
	}
	warning = strings.Join(warnings, ". ")
	if len(keys) == 0 {
		return nil, warning, nil
	}
	err = statedir.BringJoin(stateDir, statedir.Join{Edition: o.Edition.Number, Keys: keys}, serviceReader())
	if err != nil {
		return nil, "", fmt.Errorf("cannot apply the profile's settings on this board: %w", err)
	}
	return keys, warning, nil
}

// keepDestinations removes from keys the destinations that the file leaves empty, and returns a warning for each.
func keepDestinations(keys []string, file *profiles.Profile) (rest, warnings []string) {
	for _, key := range keys {
		if key == "backup.to" && file.Backup.To == "" || key == "alert.ping" && file.AlertPing == "" {
			warnings = append(warnings, fmt.Sprintf("%s keeps the fleet's value, because the file does not set it", key))
		} else {
			rest = append(rest, key)
		}
	}
	return rest, warnings
}
