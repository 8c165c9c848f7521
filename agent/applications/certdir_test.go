package applications

import (
	"maps"
	"os"
	"path/filepath"
	"testing"
)

// filesIn returns the content of the regular files in dir, by name.
func filesIn(t *testing.T, dir string) map[string]string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, e := range entries {
		if text, err := os.ReadFile(filepath.Join(dir, e.Name())); err == nil {
			files[e.Name()] = string(text)
		}
	}
	return files
}

func TestPutOutWritesAllFilesOrNone(t *testing.T) {
	set := func(text string) map[string][]byte {
		return map[string][]byte{caFile: []byte(text), certFile: []byte(text), keyFile: []byte(text)}
	}
	for _, c := range []struct {
		name     string
		old      map[string][]byte
		obstacle string
	}{
		{"a first certificate whose key cannot be written", nil, "key.pem.tmp"},
		{"a first certificate whose key cannot be renamed", nil, "key.pem"},
		{"a renewal whose key cannot be written", set("old"), "key.pem.tmp"},
		{"a renewal whose key cannot be renamed", map[string][]byte{certFile: []byte("old")}, "key.pem"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			if err := PutOut(dir, c.old); err != nil {
				t.Fatal(err)
			}
			if err := os.MkdirAll(filepath.Join(dir, c.obstacle, "in the way"), 0o700); err != nil {
				t.Fatal(err)
			}
			before := filesIn(t, dir)
			err := PutOut(dir, set("new"))
			if after := filesIn(t, dir); err == nil || !maps.Equal(after, before) {
				t.Errorf("the directory had %v, and has %v after the error %v", before, after, err)
			}

			if err := os.RemoveAll(filepath.Join(dir, c.obstacle)); err != nil {
				t.Fatal(err)
			}
			err = PutOut(dir, set("new"))
			want := map[string]string{caFile: "new", certFile: "new", keyFile: "new"}
			if got := filesIn(t, dir); err != nil || !maps.Equal(got, want) {
				t.Errorf("the second attempt left %v: %v", got, err)
			}
		})
	}
}
