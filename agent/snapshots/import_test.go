package snapshots

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/bootstrap/etcd"
)

// TestImport_RefusesOtherFilesByTheirBeginning: endless input, or a disk image given by mistake, does not fill the card.
func TestImport_RefusesOtherFilesByTheirBeginning(t *testing.T) {
	zeros := make([]byte, 1<<20)
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	if _, err := z.Write(zeros); errors.Join(err, z.Close()) != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{"zeros": zeros, "packed zeros": bytes.Repeat(packed.Bytes(), 64),
		"only a gzip header": append(packed.Bytes()[:10:10], zeros...)} {
		store, input := NewStore(filepath.Join(t.TempDir(), "snapshots")), bytes.NewReader(data)
		_, err := store.Import(t.Context(), struct{ io.Reader }{input}, etcd.Subprocess{Argv: child(t)})
		if read := len(data) - input.Len(); !errors.Is(err, etcd.ErrUnsound) || read > 16<<10 {
			t.Errorf("%s: %v after %d bytes", name, err, read)
		}
		if files, err := os.ReadDir(store.dir); err != nil || len(files) > 0 {
			t.Errorf("%s: the store has %v, %v", name, files, err)
		}
	}
}

func TestErrorsOfATruncatedFileNameNoTemporaryCopy(t *testing.T) {
	from, _ := cluster(t)
	dir := t.TempDir()
	path := filepath.Join(dir, "cut.db")
	taken, err := Take(t.Context(), from, path)
	if err = errors.Join(err, os.Truncate(path, taken.Size-100)); err != nil {
		t.Fatal(err)
	}
	if _, err := pack(path, path+".gz", quickly); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	_, imported := NewStore(filepath.Join(dir, "snapshots")).Import(t.Context(), bytes.NewReader(data), from.Reader)
	_, read := ReadFile(t.Context(), path+".gz", dir, from.Reader)
	for _, err := range []error{imported, read} {
		if !errors.Is(err, etcd.ErrUnsound) || strings.Contains(err.Error(), part) {
			t.Errorf("got %v", err)
		}
	}
}
