package signed

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"

	"muster/internal/debfile"
	"muster/internal/regular"
)

// Describe identifies a package of Muster. debfile.Hint has the remedies of its errors.
func Describe(file string) (Package, error) {
	deb, err := debfile.Open(file)
	if err != nil {
		return Package{}, err
	}
	f, err := regular.Open(file)
	if err != nil {
		return Package{}, err
	}
	defer f.Close()
	sum := sha256.New()
	size, err := io.Copy(sum, f)
	return Package{Version: deb.Version, Arch: deb.Architecture, Size: size,
		SHA256: hex.EncodeToString(sum.Sum(nil))}, err
}

// CheckFile fails unless a file with the signed bytes is a package of Muster, with the version and architecture that
// the request states. A signature does not make it one.
func (p Package) CheckFile(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	deb, err := debfile.Read(f, p.Size)
	if err == nil {
		err = deb.Check()
	}
	if err == nil && (deb.Version != p.Version || deb.Architecture != p.Arch) {
		err = fmt.Errorf("actually contains version %q for %q", deb.Version, deb.Architecture)
	}
	if err != nil {
		return fmt.Errorf("%s %w", p.Name(), err)
	}
	return nil
}
