package signed

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// A bundle is a tar file: the request, its signature, and then its packages. Stock tar and minisign can check it.
const (
	textName      = "order.json"
	signatureName = textName + ".minisig"
)

// WriteBundle writes a signed request with its packages. open returns the content of each.
func WriteBundle(w io.Writer, e Envelope, now time.Time, open func(Package) (io.ReadCloser, error)) error {
	o, err := e.Unverified()
	if err != nil {
		return err
	}
	t := tar.NewWriter(w)
	begin := func(name string, size int64) error {
		return t.WriteHeader(&tar.Header{Name: name, Size: size, Mode: 0o644, ModTime: now})
	}
	for _, f := range []struct{ name, text string }{{textName, e.Text}, {signatureName, e.Signature}} {
		if err := begin(f.name, int64(len(f.text))); err != nil {
			return err
		}
		if _, err := io.WriteString(t, f.text); err != nil {
			return err
		}
	}
	for _, p := range o.Packages {
		if err := begin(p.Name(), p.Size); err != nil {
			return err
		}
		r, err := open(p)
		if err != nil {
			return err
		}
		if err := errors.Join(p.Copy(t, r), r.Close()); err != nil {
			return err
		}
	}
	return t.Close()
}

// Bundle is a bundle that has been read up to its packages.
type Bundle struct {
	Envelope
	rest *tar.Reader
}

// ReadBundle reads the request and its signature.
func ReadBundle(r io.Reader) (*Bundle, error) {
	b := &Bundle{rest: tar.NewReader(r)}
	for _, f := range []struct {
		name string
		into *string
	}{{textName, &b.Text}, {signatureName, &b.Signature}} {
		h, err := b.rest.Next()
		var text []byte
		if err == nil && h.Name == f.name && h.Size <= maxText {
			text, err = io.ReadAll(b.rest)
		}
		if err != nil || len(text) == 0 {
			return nil, errors.New("the file is truncated, or is not a rollout file")
		}
		*f.into = string(text)
	}
	return b, nil
}

// Packages calls take with each package of the request, and fails if one is missing. take checks it with Package.Copy.
func (b *Bundle) Packages(o Request, take func(Package, io.Reader) error) error {
	for missing := slices.Clone(o.Packages); len(missing) > 0; {
		h, err := b.rest.Next()
		if err != nil {
			return fmt.Errorf("the rollout file is truncated: %s is missing", missing[0].Name())
		}
		i := slices.IndexFunc(missing, func(p Package) bool { return p.Name() == h.Name })
		if i < 0 {
			return fmt.Errorf("the rollout file contains %q, which is not in its signed list of packages", h.Name)
		}
		if err := take(missing[i], b.rest); err != nil {
			return err
		}
		missing = slices.Delete(missing, i, i+1)
	}
	return nil
}
