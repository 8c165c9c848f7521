package snapshots

import (
	"context"
	"encoding/json"
	"errors"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// ManifestFormat is the newest format of a manifest that this version understands. It rises only with a change that
// an older reader must not ignore.
const ManifestFormat = 1

// Manifest is what a snapshot carries besides etcd's data: the state of the fleet that lies outside etcd.
type Manifest struct {
	control.Origin
	// Certificates is the register of the applications' certificates, without passwords.
	Certificates json.RawMessage `json:"certificates,omitempty"`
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
		m = Manifest{Origin: control.Origin{Format: ManifestFormat + 1}}
	}
	return &m, nil
}

// describe adds a manifest, unless that is nil, to a new snapshot file, and reads the result.
func describe(ctx context.Context, path string, manifest []byte, known control.Snapshot,
	reader etcd.Apart) (_ control.Snapshot, err error) {
	var read etcd.Snapshot
	if manifest != nil {
		read, err = reader.SealSnapshot(ctx, path, manifest)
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

// DescribeFile reads all of a snapshot file outside the store. The result is named after the file.
func (s *Store) DescribeFile(ctx context.Context, file string, reader etcd.Apart) (known control.Snapshot, err error) {
	err = s.UnpackedFile(ctx, file, func(path string) (err error) {
		known, err = describe(ctx, path, nil, control.Snapshot{Name: file, From: "a file"}, reader)
		return err
	})
	return known, err
}
