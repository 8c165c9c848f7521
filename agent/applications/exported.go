package applications

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"muster/internal/regular"
	"muster/internal/wholefile"
)

// FleetFile lies beside a certificate for another machine, and holds a sealed [Fleet].
const FleetFile = "fleet.json"

// Fleet tells `agent proxy` which cluster is the fleet's, and where to look for it. It holds no secret.
type Fleet struct {
	Cluster    string   `json:"cluster"`    // the ID; "": not known
	Generation uint64   `json:"generation"` // 0: not known
	Addresses  []string `json:"addresses"`  // host:port of client ports at which a member may answer
}

// Exported is the directory of `agent cert issue --out`, wherever it lies now.
type Exported struct {
	CA, Cert, Key  File
	Endpoints      []string // the members' URLs at the time of issue
	User, Password string   // only with --gateway
	Fleet          Fleet    // zero if the directory has no fleet.json
}

// File is a file with its content.
type File struct {
	Path    string
	Content []byte
}

// ReadExported reads such a directory. It ignores the paths in env, which are those of another machine.
func ReadExported(dir string) (e Exported, err error) {
	read := func(name string) (f File) {
		f.Path = filepath.Join(dir, name)
		content, failed := readSmall(f.Path)
		// The first error counts, but a missing file must not hide one that cannot be read.
		if err == nil || failed != nil && !errors.Is(failed, fs.ErrNotExist) && errors.Is(err, fs.ErrNotExist) {
			err = failed
		}
		f.Content = content
		return f
	}
	// All files are read despite an error, so that a reissue keeps the settings if one is missing.
	e.CA, e.Cert, e.Key = read(caFile), read(certFile), read(keyFile)
	e.Endpoints, e.User, e.Password = parseEnvironment(read(envFile).Content)
	if err != nil {
		return e, err
	}
	if fleet := read(FleetFile); errors.Is(err, fs.ErrNotExist) {
		return e, nil
	} else if err == nil {
		if err := wholefile.Unseal(fleet.Content, &e.Fleet); err != nil {
			return e, fmt.Errorf("%s: %w", fleet.Path, err)
		}
	}
	return e, err
}

func readSmall(path string) ([]byte, error) {
	f, err := regular.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, 1<<20))
}
