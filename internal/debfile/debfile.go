// Package debfile reads the control file of a Debian package, and compares versions. It does not use dpkg, so that it
// also works on a laptop that has none.
//
// It checks the archive's structure and the checksum of the control part, but does not unpack the package's files.
// dpkg-deb checks those on the board.
package debfile

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/textproto"
	"path"
	"strconv"
	"strings"

	"pault.ag/go/debian/version"

	"muster/internal/problem"
	"muster/internal/regular"
	"muster/internal/release"
)

// Name is the name of Muster's package.
const Name = "muster"

// Errors of Read and Package.Check. Each text follows the file's name.
var (
	ErrNoPackage = errors.New("is not a Debian package")
	ErrTruncated = errors.New("is truncated")
	ErrDamaged   = errors.New("is damaged")
	ErrForeign   = errors.New("is not a Muster package")
	ErrTooOld    = errors.New("contains a version of Muster that is older than " + release.Oldest)
)

// Package is the control file of a package.
type Package struct {
	Name          string
	Version       string
	Architecture  string
	Etcd          string // the field Etcd-Version, such as 3.7.3; "" if it is missing
	InstalledSize int64  // in bytes
	Size          int64  // of the file
}

// Open reads a package of Muster that can be rolled out. Its errors name the file, and Hint has their remedies.
func Open(file string) (Package, error) {
	f, err := regular.Open(file)
	if err != nil {
		return Package{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return Package{}, err
	}
	p, err := Read(f, info.Size())
	if err == nil {
		err = p.Check()
	}
	if err != nil {
		return p, fmt.Errorf("%s %w", file, err)
	}
	return p, nil
}

// Hint returns the remedy for an error of this package, or "".
func Hint(err error) problem.Remedy {
	switch {
	case errors.Is(err, ErrTruncated), errors.Is(err, ErrDamaged):
		return problem.PackageDamaged.Remedy()
	case errors.Is(err, ErrNoPackage), errors.Is(err, ErrForeign):
		return problem.PackageForeign.Remedy()
	case errors.Is(err, ErrTooOld):
		return problem.PackageTooOld.Remedy()
	}
	return problem.Remedy{}
}

// Check fails unless the package is Muster's, and its version can run beside this one.
func (p Package) Check() error {
	switch {
	case p.Name != Name:
		return fmt.Errorf("%w: its package name is %q", ErrForeign, p.Name)
	case release.TooOld(p.Version):
		return fmt.Errorf("%w: %s", ErrTooOld, p.Version)
	case p.EtcdMinor() == 0:
		return fmt.Errorf("%w: %q is not a valid etcd 3 version", ErrDamaged, p.Etcd)
	}
	return nil
}

// EtcdMinor returns the minor version of the package's etcd; 0 if it is not known.
func (p Package) EtcdMinor() int {
	var minor int
	if _, err := fmt.Sscanf(p.Etcd, "3.%d", &minor); err != nil {
		return 0
	}
	return max(minor, 0)
}

// Compare orders two versions as dpkg does: negative if a is older than b, 0 if they are equal.
func Compare(a, b string) (int, error) {
	first, err := version.Parse(a)
	if err != nil {
		return 0, fmt.Errorf("%q is not a valid Debian version: %w", a, err)
	}
	second, err := version.Parse(b)
	if err != nil {
		return 0, fmt.Errorf("%q is not a valid Debian version: %w", b, err)
	}
	return version.Compare(first, second), nil
}

// Read reads any package of size bytes.
func Read(r io.ReaderAt, size int64) (Package, error) {
	all, err := members(r, size)
	if err != nil {
		return Package{}, err
	}
	control := all[1]
	var archive io.Reader = control.content
	switch control.name {
	case "control.tar":
	case "control.tar.gz":
		if archive, err = gzip.NewReader(archive); err != nil {
			return Package{}, fmt.Errorf("%w: %s: %v", ErrDamaged, control.name, err)
		}
	default:
		return Package{}, fmt.Errorf("%w: it contains %q instead of control.tar.gz", ErrForeign, control.name)
	}
	p, err := readControl(io.LimitReader(archive, maxControl))
	if err != nil {
		return Package{}, fmt.Errorf("%w: %s: %v", ErrDamaged, control.name, err)
	}
	p.Size = size
	return p, nil
}

// maxControl bounds the unpacked control part. Muster's has some 20 KB.
const maxControl = 4 << 20

func readControl(archive io.Reader) (Package, error) {
	files := tar.NewReader(archive)
	for {
		h, err := files.Next()
		if err == io.EOF {
			return Package{}, errors.New("it has no control file")
		}
		if err != nil {
			return Package{}, err
		}
		if path.Clean(h.Name) == "control" {
			break
		}
	}
	fields, err := textproto.NewReader(bufio.NewReader(files)).ReadMIMEHeader()
	if err != nil && err != io.EOF {
		return Package{}, err
	}
	// gzip compares its checksum at the end.
	if _, err := io.Copy(io.Discard, archive); err != nil {
		return Package{}, err
	}
	p := Package{Name: fields.Get("Package"), Version: fields.Get("Version"), Architecture: fields.Get("Architecture"),
		Etcd: fields.Get("Etcd-Version")}
	if _, err := version.Parse(p.Version); err != nil {
		return Package{}, fmt.Errorf("invalid version %q: %w", p.Version, err)
	}
	if text := fields.Get("Installed-Size"); text != "" {
		kib, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return Package{}, fmt.Errorf("the installed size %q is not a number", text)
		}
		p.InstalledSize = int64(kib) << 10
	}
	return p, nil
}

// member is a file in an ar archive.
type member struct {
	name    string
	content *io.SectionReader
}

// members returns the three parts of a package: its format, the control part and the files. See deb(5) and ar(5).
func members(r io.ReaderAt, size int64) (all [3]member, err error) {
	const magic, headerSize = "!<arch>\ndebian-binary", 60
	start := make([]byte, len(magic))
	n, err := r.ReadAt(start, 0)
	if err != nil && err != io.EOF {
		return all, fmt.Errorf("cannot be read: %w", err)
	}
	if !strings.HasPrefix(magic, string(start[:n])) {
		return all, ErrNoPackage
	}
	at := int64(len("!<arch>\n"))
	for i := range all {
		var header [headerSize]byte
		if at+headerSize > size {
			return all, fmt.Errorf("%w: it ends after %d bytes", ErrTruncated, size)
		}
		if _, err := r.ReadAt(header[:], at); err != nil && err != io.EOF {
			return all, fmt.Errorf("cannot be read: %w", err)
		}
		length, err := strconv.ParseUint(strings.TrimSpace(string(header[48:58])), 10, 63)
		if err != nil || string(header[58:]) != "`\n" {
			return all, fmt.Errorf("%w at byte %d", ErrDamaged, at)
		}
		at += headerSize
		end := at + int64(length)
		if end > size {
			return all, fmt.Errorf("%w: it has %d bytes, but should have at least %d", ErrTruncated, size, end)
		}
		all[i] = member{strings.TrimRight(string(header[:16]), "/ "), io.NewSectionReader(r, at, end-at)}
		at = end + end%2
	}
	data := all[2]
	if !strings.HasPrefix(data.name, "data.tar") {
		return all, fmt.Errorf("%w: it has no files", ErrDamaged)
	}
	// A download that reserved its space and then stopped has the full size, and ends in zeros.
	if footer := make([]byte, 2); data.name == "data.tar.xz" {
		if _, _ = data.content.ReadAt(footer, data.content.Size()-2); string(footer) != "YZ" {
			return all, fmt.Errorf("%w: the end of %s is missing", ErrDamaged, data.name)
		}
	}
	return all, nil
}
