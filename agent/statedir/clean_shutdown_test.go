package statedir

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestUntouched: whatever happens to the data between two agents, the second one must notice it.
func TestUntouched(t *testing.T) {
	for name, tt := range map[string]struct {
		do   func(t *testing.T, data, run string)
		want bool
	}{
		"nothing": {func(*testing.T, string, string) {}, true},
		"another boot": {func(t *testing.T, _, run string) {
			note, err := os.ReadFile(filepath.Join(run, untouchedFile))
			if err != nil {
				t.Fatal(err)
			}
			note[0] ^= 1 // it begins with the boot
			if err := os.WriteFile(filepath.Join(run, untouchedFile), note, 0o600); err != nil {
				t.Fatal(err)
			}
		}, false},
		"a file was written to": {func(t *testing.T, data, _ string) {
			if err := os.WriteFile(filepath.Join(data, "wal"), []byte("othe"), 0o600); err != nil {
				t.Fatal(err)
			}
		}, false},
		"an older copy was put back, times and all": {func(t *testing.T, data, _ string) {
			for _, command := range [][]string{{"cp", "-a", data, data + ".old"}, {"rm", "-r", data},
				{"mv", data + ".old", data}} {
				if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
					t.Fatalf("%v: %v: %s", command, err, out)
				}
			}
		}, false},
	} {
		d, err := Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		run, data := t.TempDir(), d.Path("etcd")
		if err := os.MkdirAll(data, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(data, "wal"), []byte("some"), 0o600); err != nil {
			t.Fatal(err)
		}
		if d.FoundUntouched(run) {
			t.Errorf("%s: untouched before anybody has said so", name)
		}
		if err := d.LeaveUntouched(run); err != nil {
			t.Fatal(err)
		}
		tt.do(t, data, run)
		if got := d.FoundUntouched(run); got != tt.want {
			t.Errorf("%s: untouched %t", name, got)
		}
		if d.FoundUntouched(run) {
			t.Errorf("%s: the note is good for a second start", name)
		}
	}
}
