package memlimit

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// TestSizeThatIsNotKnown is not a size of 0: a start would be ended for the memory that its data needs, and damaged
// data would pass for whole.
func TestSizeThatIsNotKnown(t *testing.T) {
	for _, tt := range []struct {
		name string
		loop string // what cannot be read; "" nothing
		want int64
		ok   bool
	}{
		{"no data", "", 0, true},
		{"the database", "member/snap", 0, false},
		{"the log", "member/wal", 0, false},
		{"one file of the log", "member/wal/0.wal", 0, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			if tt.loop != "" {
				path := filepath.Join(dir, tt.loop)
				if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.Symlink(path, path)); err != nil {
					t.Fatal(err)
				}
			}
			if got, err := StartMemory(dir); got != tt.want || (err == nil) != tt.ok {
				t.Errorf("%d, %v; want %d, known %v", got, err, tt.want, tt.ok)
			}
		})
	}
}
