package snapshots

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/sys/unix"
)

func TestFindFiles(t *testing.T) {
	database := binary.NativeEndian.AppendUint32(make([]byte, boltMagicAt), boltMagic)
	packed := func(content []byte) []byte {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		z.Write(content)
		z.Close()
		return b.Bytes()
	}
	dir := t.TempDir()
	for name, content := range map[string][]byte{
		"any name": database, "deep/down/packed": packed(database), "pi/0001-2.db.gz": []byte("damaged"),
		"notes.txt": []byte("some text that is longer than a header"), "empty": nil, "photos.gz": packed([]byte("other")),
		"lost+found/#12": database,
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	link := filepath.Join(t.TempDir(), "stick")
	for _, err := range []error{os.Symlink(dir, link), os.Symlink(dir, dir+"/loop"), os.Symlink("gone", dir+"/dangling"),
		unix.Mkfifo(dir+"/fifo", 0o600)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	found, err := FindFiles(t.Context(), link)
	var names []string
	for _, s := range found {
		names = append(names, strings.TrimPrefix(s.Name, link+"/"))
	}
	if want := []string{"any name", "deep/down/packed", "pi/0001-2.db.gz"}; err != nil || !slices.Equal(names, want) {
		t.Errorf("found %q, want %q: %v", names, want, err)
	}
}
