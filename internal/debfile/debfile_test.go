package debfile

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/integration/boards"
)

const control = "Package: muster\nVersion: 1.2.3+5.gabc\nArchitecture: arm64\nInstalled-Size: 35000\n" +
	"Description: one line\n and more\n .\n Package: other\nEtcd-Version: 3.7.3\n"

// pack returns a package whose files are only the end of an xz stream.
func pack(control string) []byte {
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	w := tar.NewWriter(z)
	w.WriteHeader(&tar.Header{Name: "./control", Size: int64(len(control))})
	w.Write([]byte(control))
	w.Close()
	z.Close()
	out := []byte("!<arch>\n")
	for _, m := range [][2]string{{"debian-binary", "2.0\n"}, {"control.tar.gz", zipped.String()},
		{"data.tar.xz", "..YZ"}} {
		out = fmt.Appendf(out, "%-48s%-10d`\n%s%s", m[0]+"/", len(m[1]), m[1], "\n"[:len(m[1])%2])
	}
	return out
}

func open(t *testing.T, content []byte) (Package, error) {
	file := filepath.Join(t.TempDir(), "a.deb")
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return Open(file)
}

func TestOpen(t *testing.T) {
	good := pack(control)
	want := Package{Name: "muster", Version: "1.2.3+5.gabc", Architecture: "arm64", Etcd: "3.7.3",
		InstalledSize: 35000 << 10, Size: int64(len(good))}
	if p, err := open(t, good); p != want || err != nil || p.EtcdMinor() != 7 {
		t.Errorf("got %+v, %v", p, err)
	}
	with := func(old, new string) []byte { return pack(strings.Replace(control, old, new, 1)) }
	flipped := func(at int) []byte {
		b := bytes.Clone(good)
		b[at] ^= 0x40
		return b
	}
	for name, c := range map[string]struct {
		content []byte
		want    error
	}{
		"a web page":         {[]byte("<html>404</html>"), ErrNoPackage},
		"another package":    {with("muster", "etcd"), ErrForeign},
		"an old version":     {with("1.2.3", "0.5.0"), ErrTooOld},
		"no etcd":            {with("Etcd-Version: 3.7.3\n", ""), ErrDamaged},
		"etcd 4":             {with("3.7.3", "4.0.0"), ErrDamaged},
		"a path as version":  {with("1.2.3", "1/../../x"), ErrDamaged},
		"a negative size":    {with("35000", "-1"), ErrDamaged},
		"a bit of control":   {flipped(170), ErrDamaged},
		"a bit of its check": {flipped(len(good) - 64 - 7), ErrDamaged},
		"a bit of a header":  {flipped(8 + 58), ErrDamaged},
		"the end of the xz":  {flipped(len(good) - 1), ErrDamaged},
	} {
		if _, err := open(t, c.content); !errors.Is(err, c.want) || Hint(err).String() == "" {
			t.Errorf("%s: %v, want %v and a hint", name, err, c.want)
		}
	}
	for size := range len(good) {
		if _, err := Read(bytes.NewReader(good[:size]), int64(size)); !errors.Is(err, ErrTruncated) {
			t.Errorf("%d of %d bytes: %v", size, len(good), err)
		}
	}
}

func TestOpenReadsWhatDpkgBuilds(t *testing.T) {
	boards.RequirePrograms(t, map[string]string{"dpkg-deb": "dpkg"})
	dir := t.TempDir()
	tree, file := filepath.Join(dir, "tree"), filepath.Join(dir, "a.deb")
	if err := errors.Join(os.MkdirAll(tree+"/DEBIAN", 0o755),
		os.WriteFile(tree+"/DEBIAN/control", []byte(control), 0o644)); err != nil {
		t.Fatal(err)
	}
	build := exec.Command("dpkg-deb", "--build", "-Zxz", "--no-uniform-compression", tree, file)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if p, err := Open(file); err != nil || p.Version != "1.2.3+5.gabc" {
		t.Errorf("got %+v, %v", p, err)
	}
}

func TestCompare(t *testing.T) {
	rising := []string{"0~dev.9+gabc", "1.2.3~rc.1", "1.2.3", "1.2.3+5.gfff", "1.2.3+10.gaaa", "1.10.0", "1:0.1"}
	for i, a := range rising {
		for j, b := range rising {
			if got, err := Compare(a, b); err != nil || (got < 0) != (i < j) || (got == 0) != (i == j) {
				t.Errorf("Compare(%s, %s) = %d, %v", a, b, got, err)
			}
		}
	}
	if _, err := Compare("fa232c7", "1.0"); err == nil {
		t.Error("a commit was taken for a version")
	}
}
