package backup

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/internal/settings"
	"muster/profiles"
)

// RestoredSettings is what a recovery from a snapshot does to the fleet's settings.
type RestoredSettings struct {
	Revision int64             // the number of the snapshot's settings revision
	Changes  settings.Values   // the values that differ from those in force
	Profile  *profiles.Profile // with those changes
	Notes    []string          // what is not restored, and why
	// Values make up the restored revision: the changes, and the keys of the snapshot's revision. An old SD card that
	// returns needs those too, and would otherwise give the fleet an earlier revision.
	Values settings.Values
}

// restoredSettings decides which settings come back with a snapshot of size bytes.
func (c Config) restoredSettings(from snapshots.ImportContext, size int64) RestoredSettings {
	saved := from.Manifest.Settings
	r := RestoredSettings{Revision: saved.Revision, Profile: c.Profile}
	keep := func(why string) RestoredSettings {
		r.Notes = []string{why}
		return r
	}
	// Boards that remember the snapshot's cluster have also outlived its settings, unless they were themselves recovered
	// from an older snapshot.
	if c.Origin.DescendsFrom(SnapshotCluster(&from.Manifest.Origin)) && c.Settings.Revision >= saved.Revision {
		if len(saved.Values.Differing(c.Settings.Values)) == 0 {
			return r
		}
		return keep("The fleet keeps its current settings, because they are newer than the snapshot's")
	}
	if !c.ownsSnapshot(from) {
		// Another fleet's settings would send this one's backups and pings to that fleet's destinations.
		return keep("The settings stay as they are, because the snapshot is not known to come from this fleet")
	}
	if len(saved.Values) == 0 {
		return keep("The snapshot does not include the fleet's settings, because an older version of Muster took it. " +
			"Check backup.to and your other settings after the recovery")
	}
	values := c.Profile.Ruling(saved.Values, nil)
	// backup.to may be set only on the board that has the storage, and either key may have been set since.
	for _, key := range []string{"backup.to", settings.PingKey} {
		if values[key] == `""` {
			delete(values, key)
		}
	}
	var conflicts []string
	r.Profile, conflicts = overlayValid(c.Profile, values)
	if len(conflicts) > 0 {
		r.Notes = append(r.Notes, "These settings are not restored, because they conflict with the boards' profile: "+
			strings.Join(conflicts, ", "))
	}
	// The operator may have raised the quota so that this snapshot fits.
	if quota := r.Profile.Etcd.Quota; quota < c.Profile.Etcd.Quota && snapshots.QuotaRefusal(size, quota, "") != "" {
		delete(values, "etcd.quota")
		r.Profile, _ = overlayValid(c.Profile, values)
		r.Notes = append(r.Notes, "etcd.quota is not restored, because the data needs the larger value")
	}
	now := c.Profile.Settings()
	r.Changes = r.Profile.Settings()
	maps.DeleteFunc(r.Changes, func(key, value string) bool { return now[key] == value })
	r.Values = r.Profile.Settings().Only(settings.Rolling)
	maps.DeleteFunc(r.Values, func(key, value string) bool { return now[key] == value && !slices.Contains(saved.Keys, key) })
	return r
}

// ownsSnapshot reports whether the boards, or the laptop that sent a snapshot, recognize it as this fleet's.
func (c Config) ownsSnapshot(from snapshots.ImportContext) bool {
	return c.originWith(from.Laptop).Recognizes(from.Manifest.Origin)
}

// originWith returns the fleet's origin together with the clusters and secrets that a laptop has seen. New boards do not
// know those.
func (c Config) originWith(seen snapshots.History) control.Origin {
	return snapshots.History{Origin: c.Origin}.Merge(seen).Origin
}

// overlayValid returns a profile with as many of the values as it accepts, and the keys of the others.
func overlayValid(p *profiles.Profile, values settings.Values) (_ *profiles.Profile, conflicts []string) {
	if all, err := p.Overlaid(values); err == nil {
		return all, nil
	}
	for _, key := range values.Keys() {
		next, err := p.Overlaid(settings.Values{key: values[key]})
		if err != nil {
			conflicts = append(conflicts, key)
		}
		p = cmp.Or(next, p)
	}
	return p, conflicts
}

// Shown describes the changes from a profile, without tokens.
func (r RestoredSettings) Shown(before *profiles.Profile) []control.SettingChange {
	var all []control.SettingChange
	for _, d := range r.Changes.Differences([]settings.Board{{Values: before.Settings()}}) {
		all = append(all, control.SettingChange{Key: d.Key, Now: d.Before(1), Restored: d.After()})
	}
	return all
}
