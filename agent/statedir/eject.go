package statedir

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"muster/internal/durable"
	"muster/internal/wholefile"
)

// Eject takes the data out of the state directory, to dir under a name, with the certificates and the files given. The
// board has left afterwards. Killed while the data is still here, it can be called again; later, see
// [Dir.PlaceEjected] and [Dir.EndEject].
func (d *Dir) Eject(b *Record, dir, name string, files map[string]string) error {
	err := durable.MkdirAll(dir, 0o700)
	// The files come first and together, because they tell a repeated eject that the certificates in dir are its own.
	var set []durable.File
	for _, name := range slices.Sorted(maps.Keys(files)) {
		set = append(set, durable.File{Name: name, Mode: 0o644, Fill: durable.Bytes([]byte(files[name]))})
	}
	if err == nil {
		err = durable.ReplaceSet(dir, set)
	}
	if err == nil && wholefile.Exists(d.Path("pki")) {
		err = copyAnew(filepath.Join(dir, "pki"), d.Path("pki"))
	}
	if err == nil {
		err = d.moveOut(*b, filepath.Join(dir, name))
	}
	if err != nil {
		return fmt.Errorf("cannot prepare %s for the ejected etcd member: %w", dir, err)
	}
	return d.EndEject(b)
}

// ejected is where the original stays after an eject to another file system.
func (d *Dir) ejected(b Record) string { return d.Path("etcd.ejected-" + b.Life) }

// moveOut renames the data, or copies it to another file system. The copy gets its name only after the original has
// lost its own, so that no power cut leaves two that can start.
func (d *Dir) moveOut(b Record, to string) error {
	if err := durable.Rename(d.Path("etcd"), to); !errors.Is(err, unix.EXDEV) {
		return err
	}
	if err := copyAnew(to+partSuffix, d.Path("etcd")); err != nil {
		return err
	}
	if err := durable.Rename(d.Path("etcd"), d.ejected(b)); err != nil {
		return err
	}
	return durable.Rename(to+partSuffix, to)
}

// PlaceEjected gives the copy its name if the last Eject was cut off just before that, and reports whether it was. dir
// must be that of the last Eject: an earlier one may have left half a copy in another.
func (d *Dir) PlaceEjected(b Record, dir, name string) (bool, error) {
	to := filepath.Join(dir, name)
	if _, err := os.Lstat(d.ejected(b)); err != nil || wholefile.Exists(d.Path("etcd")) {
		return false, nil
	}
	return true, durable.Rename(to+partSuffix, to)
}

// EndEject is the last step of Eject: it records that the board has left. It can be repeated.
func (d *Dir) EndEject(b *Record) error {
	next := *b
	next.Record = next.BeginLife(NewLife(), true)
	return errors.Join(d.Keep(b, next), d.chown(boardFile, lockFile))
}
