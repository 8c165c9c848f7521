package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/bootstrap"
)

// PrepareUpload stores a laptop's history with a snapshot, and describes what a recovery from it does outside etcd.
func (s *Service) PrepareUpload(ctx context.Context, u control.Upload) (control.UploadEffects, error) {
	var seen snapshots.History
	if len(u.History) > 0 {
		if err := json.Unmarshal(u.History, &seen); err != nil {
			return control.UploadEffects{}, fmt.Errorf("cannot read what the laptop remembers of the fleet: %w", err)
		}
	}
	from, err := s.store.AddLaptopHistory(ctx, u.Snapshot, seen)
	if err != nil {
		return control.UploadEffects{}, err
	}
	cfg := s.currentConfig()
	restored := cfg.restoredSettings(from, s.DataSizeOf(u.Snapshot))
	effects := control.UploadEffects{Settings: restored.Shown(cfg.Profile), Notes: restored.Notes}
	if from.Manifest.Fleet == cfg.Origin.Fleet {
		effects.RevokedLater = revokedLater(from.Manifest.Certificates, from.Laptop.Certificates)
	}
	// The laptop or the snapshot may not know of a later `agent access on`.
	if choice := cfg.restoredHistory(from.Laptop, from.Manifest.History).Access; cfg.TLS && cfg.Issuer != nil &&
		cfg.Issuer.Access().Merge(choice).Off {
		effects.Notes = append(effects.Notes, "Access control will be off, because the last known choice in this "+
			"fleet is `agent access off`")
	}
	return effects, nil
}

// revokedLater names the applications that have a certificate which only the later register lists as revoked.
func revokedLater(earlier, later applications.Register) (names []string) {
	for _, e := range later {
		known := slices.ContainsFunc(earlier, func(old applications.Entry) bool { return old.Serial == e.Serial && old.Revoked })
		if e.Revoked && !known {
			names = append(names, e.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// RestoredQuota returns the quota that a recovery from a stored snapshot gives all boards, or 0 if they keep theirs.
func (s *Service) RestoredQuota(name string) int64 {
	from, _ := s.store.ImportContext(name) // the recovery reports the error
	return s.restoredQuota(from, s.DataSizeOf(name))
}

func (s *Service) restoredQuota(from snapshots.ImportContext, size int64) int64 {
	cfg := s.currentConfig()
	if cfg.Profile == nil {
		return 0
	}
	if r := cfg.restoredSettings(from, size); r.Changes["etcd.quota"] != "" {
		return r.Profile.Etcd.Quota
	}
	return 0
}

// Recovered is what a recovery from a snapshot brings back besides etcd's data.
type Recovered struct {
	Origin   *control.Origin // of the snapshot; nil: unknown
	History  snapshots.History
	Settings RestoredSettings
	// Certificates is the register as it was when the snapshot was taken.
	Certificates applications.Register
}

// ReadRecovered combines the manifest of a snapshot with the history that a laptop has sent. file is the unpacked
// snapshot that the intent names, and size that of its data.
func (s *Service) ReadRecovered(in bootstrap.Intent, file string, size int64) (Recovered, error) {
	manifest, err := snapshots.ReadManifest(file)
	if err != nil {
		return Recovered{}, err
	}
	var from snapshots.ImportContext
	if !in.FromFile() {
		if from, err = s.store.ImportContext(in.From); err != nil {
			return Recovered{}, err
		}
	} else if manifest != nil {
		from.Manifest = *manifest
	}
	cfg := s.currentConfig()
	// A snapshot that a board took has no context, so it leaves the settings alone. That board has newer ones.
	r := Recovered{History: from.Laptop, Settings: cfg.restoredSettings(from, size)}
	if manifest == nil {
		return r, nil
	}
	r.Origin, r.Certificates = &manifest.Origin, manifest.Certificates
	r.History = cfg.restoredHistory(from.Laptop, manifest.History)
	return r, nil
}

// restoredHistory adds as much of a snapshot's history to the laptop's as is safe.
func (c Config) restoredHistory(laptop, saved snapshots.History) snapshots.History {
	if saved.Fleet != c.Origin.Fleet {
		return laptop // another fleet's certificates do not work here
	}
	if !c.originWith(laptop).Recognizes(saved.Origin) {
		// It may be from another fleet with the same name, whose owner's choice must not open this fleet's keys.
		saved.Access = control.AccessChoice{}
	}
	return laptop.Merge(saved)
}
