package snapshots

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/internal/settings"
)

// ManifestFormat is the newest format of a manifest that this version understands. It rises only with a change that
// an older reader must not ignore.
const ManifestFormat = 1

// Manifest is what a snapshot carries besides etcd's data: the state of the fleet that lies outside etcd.
type Manifest struct {
	History
	Settings Settings `json:"settings,omitzero"` // versions up to 0.5.0 leave them out
}

// Settings are the fleet's values of the keys that a rollout can change, which never include the secret.
type Settings struct {
	Revision int64           `json:"revision"` // the number of the settings revision; 0: the profile files apply
	Values   settings.Values `json:"values"`
	Keys     []string        `json:"keys,omitempty"` // those that the revision sets
}

// Encode returns the manifest as a snapshot stores it.
func (m Manifest) Encode() []byte {
	text, _ := json.Marshal(m) // strings and numbers cannot fail
	return text
}

// ManifestDigest returns [control.Snapshot.ManifestDigest] for an encoded manifest.
func ManifestDigest(manifest []byte) string {
	sum := sha256.Sum256(manifest)
	return hex.EncodeToString(sum[:8])
}

// ReadManifest returns the manifest of an uncompressed snapshot file that was found sound; nil if it has none.
func ReadManifest(path string) (*Manifest, error) {
	text, err := etcd.ReadManifest(path)
	if err != nil || text == nil {
		return nil, err
	}
	var m Manifest
	if json.Unmarshal(text, &m) != nil {
		// The file's checksum fits, so a newer version wrote this. Its keys can be restored all the same.
		m = Manifest{Format: ManifestFormat + 1}
	}
	return &m, nil
}

// describe adds a manifest, unless that is nil, to a new snapshot file, and reads the result.
func describe(ctx context.Context, path string, manifest []byte, known control.Snapshot,
	reader etcd.Subprocess) (_ control.Snapshot, err error) {
	var read etcd.Snapshot
	if manifest != nil {
		read, err = reader.SealSnapshot(ctx, path, manifest)
		known.ManifestDigest = ManifestDigest(manifest)
	} else {
		read, err = reader.ReadSnapshot(ctx, path)
	}
	if err != nil {
		return control.Snapshot{}, err
	}
	m, err := ReadManifest(path)
	if m != nil {
		known.Origin = &m.Origin
	}
	return holds(known, read), err
}

// UnpackedFile is [Store.Unpacked] for a file outside the store, compressed with gzip or not.
func (s *Store) UnpackedFile(ctx context.Context, file string, f func(path string) error) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	defer s.unlock()
	path, err := plain(ctx, file, s.dir)
	if err != nil {
		return err
	}
	return errors.Join(f(path), s.clean())
}

// DescribeFile reads all of a snapshot file outside the store. The result is named after the file. The manifest is zero
// if the file has none.
func (s *Store) DescribeFile(ctx context.Context, file string, reader etcd.Subprocess) (known control.Snapshot,
	manifest Manifest, err error) {
	err = s.UnpackedFile(ctx, file, func(path string) (err error) {
		known, manifest, err = describeFile(ctx, path, control.Snapshot{Name: file, From: "a file"}, reader)
		return err
	})
	return known, manifest, err
}

// describeFile is describe for a file from elsewhere. It also returns the manifest, which is zero if there is none.
func describeFile(ctx context.Context, path string, known control.Snapshot, reader etcd.Subprocess) (control.Snapshot,
	Manifest, error) {
	known, err := describe(ctx, path, nil, known, reader)
	if err != nil || known.Origin == nil {
		return known, Manifest{}, err
	}
	m, err := ReadManifest(path)
	if err != nil {
		return known, Manifest{}, err
	}
	return known, *m, nil
}
