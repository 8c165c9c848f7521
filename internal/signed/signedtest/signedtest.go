// Package signedtest creates signing keys, Debian packages, and signed upgrades and reboots for tests.
package signedtest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"testing"
	"time"

	"aead.dev/minisign"

	"muster/internal/rollout"
	"muster/internal/signed"
)

// Deb returns the smallest file that passes for a package.
func Deb(name, version, arch string) []byte {
	control := fmt.Sprintf("Package: %s\nVersion: %s\nArchitecture: %s\nInstalled-Size: 1\nEtcd-Version: 3.7.3\n", name,
		version, arch)
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	w := tar.NewWriter(z)
	_ = w.WriteHeader(&tar.Header{Name: "./control", Size: int64(len(control))}) // a buffer takes everything
	_, _ = io.WriteString(w, control)
	w.Close()
	z.Close()
	out := []byte("!<arch>\n")
	for _, m := range [][2]string{{"debian-binary", "2.0\n"}, {"control.tar.gz", zipped.String()},
		{"data.tar.xz", "..YZ"}} {
		out = fmt.Appendf(out, "%-48s%-10d`\n%s%s", m[0]+"/", len(m[1]), m[1], "\n"[:len(m[1])%2])
	}
	return out
}

// Owner has a key, and the content of the packages that it has described.
type Owner struct {
	Public  string
	Content map[signed.Package][]byte
	t       testing.TB
	key     minisign.PrivateKey
}

// NewOwner makes a key.
func NewOwner(t testing.TB) *Owner {
	public, key, err := minisign.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return &Owner{Public: public.String(), Content: map[signed.Package][]byte{}, t: t, key: key}
}

// Package describes any content as a package for this machine.
func (o *Owner) Package(version string, content []byte) signed.Package {
	p := signed.Package{Version: version, Arch: signed.Arch(), Size: int64(len(content)),
		SHA256: fmt.Sprintf("%x", sha256.Sum256(content))}
	o.Content[p] = content
	return p
}

// Upgrade returns a request to upgrade, for the cluster lab and this machine.
func (o *Owner) Upgrade(serial int64, to, from string) signed.Request {
	return signed.Request{Kind: rollout.Package, Cluster: "lab", Serial: serial, Version: to, Packages: []signed.Package{
		o.Package(to, Deb("muster", to, signed.Arch())), o.Package(from, Deb("muster", from, signed.Arch()))}}
}

// Reboot returns a request to reboot the cluster lab.
func Reboot(serial int64) signed.Request {
	return signed.Request{Kind: rollout.Reboot, Cluster: "lab", Serial: serial}
}

// Sign signs a request.
func (o *Owner) Sign(request signed.Request) signed.Envelope {
	e, err := signed.Sign(request, o.key)
	if err != nil {
		o.t.Fatal(err)
	}
	return e
}

// SignText signs any text.
func (o *Owner) SignText(text string) signed.Envelope {
	return signed.Envelope{Text: text, Signature: string(minisign.Sign(o.key, []byte(text)))}
}

// Bundle returns the file of a signed request.
func (o *Owner) Bundle(request signed.Request) []byte {
	var b bytes.Buffer
	if err := signed.WriteBundle(&b, o.Sign(request), time.Unix(1, 0), func(p signed.Package) (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(o.Content[p])), nil
	}); err != nil {
		o.t.Fatal(err)
	}
	return b.Bytes()
}

// SignAction signs an action for one board.
func (o *Owner) SignAction(a signed.Action) signed.Envelope {
	e, err := signed.SignAction(a, o.key)
	if err != nil {
		o.t.Fatal(err)
	}
	return e
}
