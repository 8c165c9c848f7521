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

// RenameDamagedFounding renames a damaged founding.json: somebody may still want to look at it.
func (d *Dir) RenameDamagedFounding() error {
	path := d.Path(foundingFile)
	if err := wholefile.Rename(path, path+".damaged"); err != nil {
		return fmt.Errorf("cannot rename the damaged %s: %w", foundingFile, err)
	}
	return nil
}

// memberHostsFile is owners.json: who started which member, and how far its log was.
type memberHostsFile struct {
	MemberHosts []bootstrap.MemberHost `json:"owners"`
}

// UnmarshalJSON also reads the bare list that versions without checksums wrote.
func (f *memberHostsFile) UnmarshalJSON(b []byte) error {
	if bytes.HasPrefix(b, []byte("[")) {
		return json.Unmarshal(b, &f.MemberHosts)
	}
	type plain memberHostsFile
	return json.Unmarshal(b, (*plain)(f))
}

const memberHostsFileName = "owners.json"

// MemberHosts reads who started which member; nil if nothing is known. The error tells why it cannot be read.
func (d *Dir) MemberHosts() ([]bootstrap.MemberHost, error) {
	f, err := readOptional[memberHostsFile](d.path, memberHostsFileName)
	return f.MemberHosts, err
}

// KeepMemberHosts writes who started which member.
func (d *Dir) KeepMemberHosts(hosts []bootstrap.MemberHost) error {
	return d.write(memberHostsFileName, memberHostsFile{hosts})
}
