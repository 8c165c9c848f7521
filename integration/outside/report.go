package outside

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"path"
	"strings"
	"testing"
)

// UnpackReport returns the files in the output of `agent report -`, by their names.
func UnpackReport(t testing.TB, archive string) map[string]string {
	t.Helper()
	zip, err := gzip.NewReader(strings.NewReader(archive))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for r := tar.NewReader(zip); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		} else if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		files[strings.TrimPrefix(h.Name, "muster-report/")] = string(content)
	}
}

// MustLeakNoGoroutine checks the output of `agent report -`, which must cover so many boards.
func MustLeakNoGoroutine(t testing.TB, archive string, boards int) {
	t.Helper()
	checked := 0
	for name, content := range UnpackReport(t, archive) {
		if path.Base(name) != "goroutineleak.txt" {
			continue
		}
		checked++
		if !strings.HasPrefix(content, "goroutineleak profile: total 0\n") {
			t.Errorf("%s: %s", name, content)
		}
	}
	if checked != boards {
		t.Errorf("the report has the leak profiles of %d boards, want %d", checked, boards)
	}
}
