// Package kept stores the packages that a user has signed, so that the next upgrade finds the one to roll back to.
//
// The boards have those packages too, but it is not safe to fetch them from there. A signature gives root on every
// board, and anyone with the fleet's secret can pose as a board. So only files that the user has named enter the store.
// A version that a board reports only selects among them, and never becomes part of a path.
package kept

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"muster/internal/durable"
	"muster/internal/regular"
	"muster/internal/signed"
)

// Packages is the directory with one cluster's packages.
type Packages string

// Path returns the file of a package. It includes the checksum that was signed, so that a file that has changed since is not signed again.
func (dir Packages) Path(p signed.Package) string {
	return filepath.Join(string(dir), p.SHA256+"_"+p.Name())
}

// Add copies a package into the store, where it replaces other builds of the same version and architecture.
func (dir Packages) Add(p signed.Package, file string) error {
	if file == dir.Path(p) {
		return nil
	}
	from, err := regular.Open(file)
	if err != nil {
		return err
	}
	defer from.Close()
	if err := durable.MkdirAll(string(dir), 0o700); err != nil {
		return err
	}
	if err := durable.Replace(dir.Path(p), 0o600, func(to *os.File) error { return p.Copy(to, from) }); err != nil {
		return err
	}
	for _, other := range dir.builds(p) {
		if other != dir.Path(p) {
			err = errors.Join(err, durable.Remove(other))
		}
	}
	return err
}

// Find returns the file of a version and architecture, or "" if the store has none that is intact.
func (dir Packages) Find(version, arch string) string {
	for _, file := range dir.builds(signed.Package{Version: version, Arch: arch}) {
		if p, err := signed.Describe(file); err == nil && file == dir.Path(p) {
			return file
		}
	}
	return ""
}

func (dir Packages) builds(of signed.Package) (files []string) {
	entries, _ := os.ReadDir(string(dir)) // the user is then asked for the package
	for _, e := range entries {
		if _, name, _ := strings.Cut(e.Name(), "_"); name == of.Name() {
			files = append(files, filepath.Join(string(dir), e.Name()))
		}
	}
	return files
}

// All returns the file of each intact package.
func (dir Packages) All() map[signed.Package]string {
	files := map[signed.Package]string{}
	entries, _ := os.ReadDir(string(dir)) // the user is then asked for the package
	for _, e := range entries {
		file := filepath.Join(string(dir), e.Name())
		if p, err := signed.Describe(file); err == nil && file == dir.Path(p) {
			files[p] = file
		}
	}
	return files
}
