package statedir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"muster/agent/wholefile"
	"muster/internal/durable"
)

// Eject takes the data out of the state directory, to dir under a name, with the certificates and the files given. The
// board has left afterwards. Killed before its end it can be called again.
func (d *Dir) Eject(b *Record, dir, name string, files map[string]string) error {
	err := durable.MkdirAll(dir, 0o700)
	pki := filepath.Join(dir, "pki")
	if err == nil && wholefile.Exists(d.Path("pki")) {
		err = errors.Join(os.RemoveAll(pki), copyPrivate(pki, d.Path("pki")))
	}
	for name, text := range files {
		err = errors.Join(err, wholefile.Write(filepath.Join(dir, name), []byte(text), 0o644))
	}
	if err == nil {
		err = move(d.Path("etcd"), filepath.Join(dir, name))
	}
	if err != nil {
		return fmt.Errorf("prepare %s: %w", dir, err)
	}
	return d.EndEject(b)
}

// EndEject is the last step of Eject: it records that the board has left. It can be repeated.
func (d *Dir) EndEject(b *Record) error {
	next := *b
	next.Record = next.Next(NewLife(), true)
	return errors.Join(d.Keep(b, next), d.chown(boardFile, lockFile))
}
