package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/quote"
)

// SnapshotCluster returns the ID of the cluster that a snapshot was taken from, or "" if its origin names none.
func SnapshotCluster(o *control.Origin) string {
	if o == nil || len(o.Clusters) == 0 {
		return ""
	}
	return o.Clusters[len(o.Clusters)-1]
}

// Manifest returns the manifest for a snapshot taken now, or nil before the first Configure.
func (s *Service) Manifest() []byte { return s.currentConfig().manifest() }

// Origin returns what identifies the fleet in a dump.
func (s *Service) Origin() control.Origin { return s.currentConfig().Origin }

// PrepareRecovery checks the snapshot that a recovery request names. It completes o, and describes in by the data that
// the recovery would replace or lack. It returns why the snapshot cannot be used.
func (s *Service) PrepareRecovery(ctx context.Context, r control.Recovery, o *bootstrap.Succession,
	by *control.RecoverySource) (refusal problem.Problem) {
	cfg := s.currentConfig()
	known, found := s.Find(o.From)
	if !found {
		return problem.RestoreRefused.Found("there is no snapshot named " + o.From + " on this board, and no board " +
			"with that name is reachable").Because(problem.SnapshotUnknown.Remedy())
	}
	if refusal := originRefusal(known.Origin, cfg.Origin, "FILE", r.OtherFleet); refusal.ID != "" {
		return refusal
	}
	if err := s.store.Read(o.From, discardUntil(time.Now().Add(rereadFor))); err != nil &&
		!errors.Is(err, os.ErrDeadlineExceeded) {
		return problem.RestoreRefused.Found(err.Error()).Because(problem.SnapshotRotten.Remedy())
	}
	from, err := s.store.ImportContext(o.From)
	if err != nil {
		return problem.RestoreRefused.Found(err.Error()).Because(problem.SnapshotRotten.Remedy())
	}
	by.Snapshot, o.Replace = &known, r.Replace
	by.Lacks, by.LackDetails = nil, nil
	by.Lack(originLacks(known.Origin, cfg.originWith(from.Laptop)))
	by.Lack(accessLacks(known, cfg.TLS))
	if len(cfg.Target.Endpoints) == 0 {
		return refusal
	}
	by.Replaces = cfg.Target.Cluster
	switch revision := s.revision(ctx, cfg.Target); {
	case revision == 1:
		o.Written, by.Empty = bootstrap.KeysNone, true
	case revision > 1:
		o.Written = bootstrap.KeysSome
	}
	return refusal
}

// rereadFor bounds the check of a stored snapshot, which may have rotted, so that the request is answered in time. The
// recovery itself checks all of the file before it changes any data.
const rereadFor = 2 * time.Second

// discardUntil is a writer that drops its input, and fails from that time on.
type discardUntil time.Time

func (d discardUntil) Write(p []byte) (int, error) {
	if time.Now().After(time.Time(d)) {
		return 0, os.ErrDeadlineExceeded
	}
	return len(p), nil
}

// Find looks up a stored snapshot by name.
func (s *Service) Find(name string) (control.Snapshot, bool) {
	stored := s.List()
	if i := slices.IndexFunc(stored, func(snap control.Snapshot) bool { return snap.Name == name }); i >= 0 {
		return stored[i], true
	}
	return control.Snapshot{}, false
}

// manifest encodes the manifest for a snapshot taken now. It returns nil for the zero Config.
func (c Config) manifest() []byte {
	if c.Issuer == nil {
		return nil
	}
	return c.newManifest().Encode()
}

func (c Config) newManifest() snapshots.Manifest {
	register, _ := c.Issuer.Known()
	register = slices.Clone(register)
	for i := range register {
		// Snapshots leave the boards, so omit passwords. The database has etcd's hash, which keeps logins working.
		register[i].Password = ""
	}
	h := snapshots.History{Origin: c.Origin, Certificates: register, Access: c.Issuer.Access(), Generation: c.Generation}
	h.Revoked = register.Refused()
	return snapshots.Manifest{History: h, Settings: c.Settings}
}

func (s *Service) currentConfig() Config {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.config
}

// originRefusal returns why the fleet must not create a cluster from a snapshot. now describes this fleet. file is
// the snapshot's path or "FILE", for the suggested command.
func originRefusal(o *control.Origin, now control.Origin, file string, otherFleet bool) problem.Problem {
	switch refuse := problem.RestoreRefused.Found; {
	case o == nil:
	case o.Format > snapshots.ManifestFormat:
		return refuse("the snapshot was written by a newer version of Muster, so this version cannot read its list " +
			"of revoked certificates").Because(problem.SnapshotNewer.Remedy())
	case o.Fleet != now.Fleet && !otherFleet:
		return refuse(fmt.Sprintf("the snapshot belongs to fleet %q, but this is fleet %q", o.Fleet, now.Fleet)).
			Because(problem.SnapshotForeign.Remedy(quote.Shell(file)))
	case usesAny(now, o.Replaced) && !usesAny(now, o.Secrets) && !otherFleet:
		return refuse("the profile contains an old secret, which was replaced before the snapshot was taken. A " +
			"recovery with it would let expelled boards and old certificates in again").
			Because(problem.SnapshotRotated.Remedy(quote.Shell(file)))
	}
	return problem.Problem{}
}

// usesAny reports whether one of the named secrets is in force in the fleet that now describes.
func usesAny(now control.Origin, secrets []string) bool {
	return slices.ContainsFunc(now.Secrets, func(name string) bool { return slices.Contains(secrets, name) })
}

// accessLacks warns a fleet without TLS of a snapshot whose keys were protected by access control.
func accessLacks(snap control.Snapshot, tls bool) problem.Problem {
	if snap.AccessOff || tls {
		return problem.Problem{}
	}
	return problem.RestoreLacks.Found("the snapshot has access control on, but this fleet has `tls: false`, so " +
		"certificates and their roles do not protect the restored keys").Because(problem.LacksAccess.Remedy())
}

// originLacks describes what a cluster created from a snapshot does not get back. now describes this fleet.
func originLacks(o *control.Origin, now control.Origin) problem.Problem {
	found := problem.RestoreLacks.Found
	switch {
	case o == nil:
		return found("the snapshot does not include the list of issued certificates, because it was written by plain " +
			"etcd or an older version of Muster, and it does not say which fleet it comes from. Unless a board still " +
			"has that list, revoked certificates will work again, and existing certificates cannot be listed or " +
			"revoked").Because(problem.LacksRegister.Remedy())
	case o.Fleet != now.Fleet:
		return found(fmt.Sprintf("the snapshot belongs to fleet %q. That fleet's certificates will not work in this "+
			"fleet, but its etcd users and their passwords will", o.Fleet))
	case usesAny(now, o.Secrets):
		return problem.Problem{}
	case usesAny(now, o.Replaced):
		return found("the profile contains an old secret, which was rotated before the snapshot was taken. " +
			"Certificates issued since that rotation will not work. Certificates issued under the old secret will " +
			"work again, including those of expelled boards").
			Because(problem.LacksRotation.Remedy())
	case now.Recognizes(*o):
		return found("the snapshot was taken under a different secret from the one in the profile, which has been " +
			"changed since. Certificates issued under that secret will not work").Because(problem.LacksSecret.Remedy())
	}
	return found("the snapshot may come from another fleet with the same name, because neither its cluster nor its " +
		"secret is known here. It may also be from before a rotation. Certificates issued under that secret will not " +
		"work").
		Because(problem.LacksSecret.Remedy())
}
