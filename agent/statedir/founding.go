package statedir

import (
	"bytes"
	"encoding/json"
	"fmt"

	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/internal/wholefile"
)

// Founding is founding.json: what this board promised, and the plan once it was chosen.
type Founding struct {
	Generation uint64          `json:"generation"`
	Record     founding.Record `json:"record"`
}

const foundingFile = "founding.json"

// Founding reads what this board promised; the zero value if there is nothing. The error wraps wholefile.ErrDamaged if
// that cannot be read any more.
func (d *Dir) Founding() (f Founding, err error) {
	return readOptional[Founding](d.path, foundingFile)
}

// KeepFounding writes what this board promises. Before it returns nothing may be said of it.
func (d *Dir) KeepFounding(f Founding) error { return d.write(foundingFile, f) }

// HasFounding reports whether founding.json is there; true unless it is known to be absent.
func (d *Dir) HasFounding() bool { return wholefile.Exists(d.Path(foundingFile)) }

// SetFoundingAside renames a damaged founding.json: somebody may still want to look at it.
func (d *Dir) SetFoundingAside() error {
	path := d.Path(foundingFile)
	if err := wholefile.Rename(path, path+".damaged"); err != nil {
		return fmt.Errorf("cannot rename the damaged %s: %w", foundingFile, err)
	}
	return nil
}

// bearersFile is owners.json: who started which member, and how far its log was.
type bearersFile struct {
	Bearers []bootstrap.Bearer `json:"owners"`
}

// UnmarshalJSON also reads the bare list that versions without checksums wrote.
func (f *bearersFile) UnmarshalJSON(b []byte) error {
	if bytes.HasPrefix(b, []byte("[")) {
		return json.Unmarshal(b, &f.Bearers)
	}
	type plain bearersFile
	return json.Unmarshal(b, (*plain)(f))
}

const bearersFileName = "owners.json"

// Bearers reads who started which member; nil if nothing is known. The error tells why it cannot be read.
func (d *Dir) Bearers() ([]bootstrap.Bearer, error) {
	f, err := readOptional[bearersFile](d.path, bearersFileName)
	return f.Bearers, err
}

// KeepBearers writes who started which member.
func (d *Dir) KeepBearers(bearers []bootstrap.Bearer) error {
	return d.write(bearersFileName, bearersFile{bearers})
}
