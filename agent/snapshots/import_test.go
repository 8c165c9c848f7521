package snapshots

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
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
		_, err := store.Import(t.Context(), struct{ io.Reader }{input}, etcd.Apart{Argv: child(t)})
		if read := len(data) - input.Len(); !errors.Is(err, etcd.ErrUnsound) || read > 16<<10 {
			t.Errorf("%s: %v after %d bytes", name, err, read)
		}
		if files, err := os.ReadDir(store.dir); err != nil || len(files) > 0 {
			t.Errorf("%s: the store has %v, %v", name, files, err)
		}
	}
}
